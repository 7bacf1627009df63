using System.Collections.Frozen;
using System.ComponentModel;
using System.Reflection;
using Eos.Admin;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

/// <summary>
/// Maps each request type to the operation whose constructor takes that request, the caller and the context.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Routes
{
    private static readonly FrozenDictionary<Type, ConstructorInvoker> Operations = FindOperations()
        .ToFrozenDictionary(found => found.Request, found => ConstructorInvoker.Create(found.Constructor));

    /// <summary>Returns the operation for a request, or null if the gateway answers it directly.</summary>
    public static Operation? FindOperation(IRequest request, VirtualIdentity who, OperationFacts facts)
    {
        if (who.Scopes is not null)
        {
            var closed = new Refusal(
                Errno.NotPermitted,
                "this request is not permitted with a macaroon or a token from an external issuer"
            );
            if (Authorization.Restrict(request, who, path => PathMap.Apply(facts.Instance(), path)) is not { } narrowed)
                return new RejectedRequestOperation(request.Head, closed, who, facts);
            (request, who) = narrowed;
        }
        if (request is Administer command)
            return AdminOperation.Create(command, who, facts);
        if (request.Head.Open is not null && TicketOperation.For(request, who, facts) is { } held)
            return held;
        if (!Operations.TryGetValue(request.GetType(), out var constructor))
            return null;

        return UsesGrant(request, who)
            ? new GrantOperation(request.Head, request.Head.Claim.Grant!, Create, who, facts)
            : Create(who);

        Operation Create(VirtualIdentity identity) => (Operation)constructor.Invoke(request, identity, facts);
    }

    /// <summary>Only the S3 endpoint issues tickets for access keys, so only it can name a request's grant.</summary>
    internal static bool UsesGrant(IRequest request, VirtualIdentity who) =>
        request is { Head.Claim.Grant: not null } and not Administer
        && who.Proof == Proof.AccessKey
        && Operations.ContainsKey(request.GetType());

    /// <summary>
    /// Returns a request's name in statistics. All unknown admin commands share one name, so that callers cannot flood
    /// the statistics.
    /// </summary>
    public static string NameOf(IRequest request) =>
        request is Administer x && !AdminTable.All.ContainsKey((x.Noun, x.Verb)) ? "Admin" : request.Command;

    /// <summary>Finds the operations. One that takes an interface handles all requests implementing it.</summary>
    private static IEnumerable<(Type Request, ConstructorInfo Constructor)> FindOperations()
    {
        var types = typeof(Routes).Assembly.GetTypes().Where(type => !type.IsAbstract).ToList();
        var requests = types.Where(type => type.IsAssignableTo(typeof(IRequest)) && type != typeof(Administer));
        var constructors = types
            .Where(type => type.IsSubclassOf(typeof(Operation)))
            .SelectMany(type => type.GetConstructors())
            .Where(TakesRequest);
        return from constructor in constructors
            from request in requests
            where request.IsAssignableTo(constructor.GetParameters()[0].ParameterType)
            select (request, constructor);
    }

    private static bool TakesRequest(ConstructorInfo constructor) =>
        constructor.GetParameters() is [var request, var who, var facts]
        && request.ParameterType.IsAssignableTo(typeof(IRequest))
        && who.ParameterType == typeof(VirtualIdentity)
        && facts.ParameterType == typeof(OperationFacts);
}
