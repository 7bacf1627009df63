using System.Reflection;
using System.Text.RegularExpressions;
using Eos.Client;
using Eos.Fst;
using Eos.Gateway;
using Eos.Hosting;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Services;

namespace Eos.Tests.Architecture;

/// <summary>
/// Checks that removals which no user has requested pass <see cref="DeletionPause.Check"/>. A class that need not do so
/// says why in its <see cref="DeletionAttribute"/>.
/// </summary>
public sealed class DeletionTests
{
    private static readonly Assembly[] Product = [typeof(EosNode).Assembly, typeof(EosOptions).Assembly];
    private static readonly CallGraph Graph = new(Product);
    private static readonly SourceMethod Check = new(typeof(DeletionPause), "Check");
    private static readonly Regex Removal = new("^(Remove|Drop|Delete|Discard|Purge|Evict|ChangeKey|AlterKey)");

    [Fact]
    public void The_pause_answers_only_through_its_check() =>
        AssertNone(
            from method in typeof(DeletionPause).GetMethods().Concat(typeof(DeletionGate).GetMethods())
            where method.ReturnType == typeof(bool) || method.ReturnType == typeof(Instant) || IsClockList(method)
            where method.Name is not (nameof(Equals) or "op_Equality" or "op_Inequality")
            where !IsCheck(SourceMethod.Of(method))
            select SourceMethod.Of(method)
        );

    [Fact]
    public void Services_and_their_jobs_check_the_pause_before_they_remove_anything()
    {
        var jobs = Graph
            .Calls.Where(call => IsService(call.Caller.Type) && call.Callee.IsConstructor)
            .SelectMany(call => JobClassesOf(call.Callee.Type))
            .ToHashSet();
        AssertChecked(call => (IsService(call.Caller.Type) || jobs.Contains(call.Caller.Type)) && Removes(call.Callee));
    }

    /// <summary>An <see cref="IService"/> only plans jobs, which check the deletion pause when they run.</summary>
    [Fact]
    public void Services_send_no_changes_to_a_gateway_without_the_check() =>
        AssertChecked(call =>
            IsService(call.Caller.Type)
            && !call.Caller.Type.IsAssignableTo(typeof(IService))
            && call.Callee is { IsConstructor: true, Type: var created }
            && (created == typeof(EosClient) || (IsChange(created) && !UsesClient(call.Caller)))
        );

    [Fact]
    public void The_gateway_checks_the_pause_before_it_runs_the_operation_of_a_service() =>
        AssertChecked(call =>
            call.Callee == new SourceMethod(typeof(GatewaySignals.RunForService), "get_Create")
            && call.Caller.Type != call.Callee.Type
        );

    [Fact]
    public void Local_files_are_deleted_by_their_age_only_after_the_check()
    {
        var deleting = Graph.Calls.Where(call => DeletesFile(call.Callee)).Select(call => call.Caller.Type).ToHashSet();
        var reading = Graph
            .Calls.Where(call => ReadsFileAge(call.Callee))
            .SelectMany(call => Graph.CallersOf(call.Caller).Append(call.Caller))
            .ToHashSet();
        AssertChecked(call =>
            deleting.Contains(call.Caller.Type) && reading.Contains(call.Caller) && IsComparison(call.Callee)
        );
    }

    [Fact]
    public void Every_declaration_gives_its_reason_in_a_sentence() =>
        Assert.All(Product.SelectMany(assembly => assembly.GetTypes()).SelectMany(DeclarationsOf), declaration =>
            Assert.Matches(@"^\S+( \S+){2,}\.$", declaration.Reason)
        );

    private static void AssertChecked(Func<(SourceMethod Caller, SourceMethod Callee), bool> needsCheck)
    {
        var methods = Graph.Calls.Where(needsCheck).Select(call => call.Caller).Distinct().ToList();
        Assert.NotEmpty(methods);
        AssertNone(methods.Where(method => !DeclarationsOf(method.Type).Any() && !IsChecked(method, [])));
    }

    private static void AssertNone(IEnumerable<SourceMethod> methods)
    {
        var names = string.Join(", ", methods);
        Assert.True(names.Length == 0, $"these methods bypass {Check}: {names}");
    }

    private static IEnumerable<DeletionAttribute> DeclarationsOf(Type type) =>
        type.GetCustomAttributes<DeletionAttribute>();

    /// <summary>Checks whether every chain of calls to the method includes a method that calls the check.</summary>
    private static bool IsChecked(SourceMethod method, HashSet<SourceMethod> visited) =>
        !visited.Add(method)
        || Graph.CalleesOf(method).Any(IsCheck)
        || (Graph.CallersOf(method).Any() && Graph.CallersOf(method).All(caller => IsChecked(caller, visited)));

    /// <summary>Checks whether the method is the check, or returns its result in another form.</summary>
    private static bool IsCheck(SourceMethod method) =>
        method == Check
        || (method.Name is "Allows" or "ExpiryTime" or "get_ExpiryTime" && Graph.CalleesOf(method).Any(IsCheck));

    private static bool IsClockList(MethodInfo method) =>
        method.ReturnType.IsAssignableTo(typeof(IEnumerable<ClockRecord>));

    private static bool IsService(Type type) => type.Namespace == typeof(IService).Namespace;

    /// <summary>Returns an internal operation and its internal base classes. Public ones serve clients.</summary>
    private static IEnumerable<Type> JobClassesOf(Type type) =>
        type.IsSubclassOf(typeof(Operation)) && !type.IsPublic ? JobClassesOf(type.BaseType!).Append(type) : [];

    private static bool UsesClient(SourceMethod method) =>
        Graph.CalleesOf(method).Any(callee => callee.Type == typeof(EosClient));

    private static bool IsComparison(SourceMethod callee) => Regex.IsMatch(callee.Name, "^op_(Less|Greater)Than");

    private static bool IsChange(Type message) =>
        message.IsAssignableTo(typeof(GatewayProtocol.IRequest))
        && !message.IsAssignableTo(typeof(GatewayProtocol.ILook));

    private static bool Removes(SourceMethod callee) =>
        callee.IsConstructor
            ? Removal.IsMatch(callee.Type.Name)
                && (
                    IsChange(callee.Type)
                    || callee.Type.IsAssignableTo(typeof(IForDirectory))
                    || callee.Type.IsAssignableTo(typeof(FstProtocol.IOrder))
                )
            : Removal.IsMatch(callee.Name)
                && (callee.Type.Namespace == typeof(EosClient).Namespace || callee.Type == typeof(DirectoryClient));

    private static bool DeletesFile(SourceMethod callee) =>
        Removal.IsMatch(callee.Name)
        && (
            callee.Type.Namespace == typeof(File).Namespace
            || ((Type[])[typeof(IVolume), typeof(IDisk), typeof(IDraftStore)]).Any(callee.Type.IsAssignableTo)
        );

    private static bool ReadsFileAge(SourceMethod callee) =>
        (callee.Type.Namespace == typeof(File).Namespace && Regex.IsMatch(callee.Name, "^[Gg]et_?(Last|Creation)"))
        || callee == new SourceMethod(typeof(IVolume), nameof(IVolume.ChangedAt));
}
