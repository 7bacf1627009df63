using Akka.Actor;
using Eos.Admin;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

/// <summary>
/// Tracks the node's users. Names in commands are resolved from the passwd and group files. Callers and their groups
/// are looked up in the system: a user's first requests wait for the result, and later requests only trigger a refresh,
/// at most once per reload of the files.
/// </summary>
public sealed partial class GatewayActor
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(5);
    private readonly Dictionary<uint, SystemUser?> _knownCallers = [];
    private readonly HashSet<uint> _staleCallers = [];
    private readonly Dictionary<uint, Dictionary<OpId, (IRequest Request, IActorRef Client)>> _newCallers = [];
    private readonly LoginRenewals _renewals;
    private UserBook? _users;

    private CredentialUseReporter Uses =>
        field ??= new(_parts.Clock, CredentialUseWriter.For(_operationContext, _parts.Instance).WriteAsync);

    private void RegisterUserHandlers()
    {
        Receive<GatewaySignals.ReadUsers>(_ => UserFiles.ReadAsync().PipeTo(Self));
        Receive<UpkeepProtocol.ReadUsers>(_ => UserFiles.ReadAsync().PipeTo(Self));
        Receive<UserBook>(files =>
        {
            foreach (var uid in _staleCallers)
                _knownCallers.Remove(uid); // No request since the last reload.
            _staleCallers.Clear();
            _staleCallers.UnionWith(_knownCallers.Keys);
            Volatile.Write(
                ref _users,
                _knownCallers
                    .Values.OfType<SystemUser>()
                    .Aggregate(files.With(AccountTable.Of(_operationContext.Instance())), (all, user) => all.With(user))
            );
        });
        Receive<GatewaySignals.UserLookedUp>(HandleUserLookup);
        Receive<InstanceProtocol.IReply>(_ => _renewals.ClearPending());
    }

    private Mapped Identify(IRequest request)
    {
        if (request is HandleProtocol.IForHolder again)
            return ClaimRules.Revalidate(HandleHolder.Identify(again, _parts.AllKeys), _operationContext.Instance());
        var mapped = ClaimRules.AdmitToPublicBuckets(Identify(request.Head.Claim), request, _vid);
        if (
            mapped is { Who.Proof: Proof.Login, Refusal: null }
            && _renewals.RenewIfDue(request.Head.Claim.Token, _instance!, _parts.Clock.Now) is { } renewal
        )
            _parts.Instance.Tell(renewal);
        var isRecorded = mapped.Refusal is null && _instance?.Format >= Levels.SafeDefaultsFormat;
        if (isRecorded && UsedCredential.Of(mapped.Who, _operationContext.Users()) is { } used)
            Uses.Add(used);
        return mapped;
    }

    private Mapped Identify(Claim c)
    {
        var users = _users ?? UserBook.Empty;
        return _claims.Map(c.Grant is null ? c : c with { Grant = null }, _vid, users, () =>
            ClaimRules.Identify(c, _vid, users, _parts.AllKeys, _operationContext)
        );
    }

    private void HandleUserLookup(GatewaySignals.UserLookedUp found)
    {
        if (found.IsAnswer || !_knownCallers.ContainsKey(found.Uid))
            _knownCallers[found.Uid] = found.User;
        if (found.User is { } user)
            Volatile.Write(ref _users, _users!.With(user));
        if (!_newCallers.Remove(found.Uid, out var waiting))
            return;
        foreach (var (request, client) in waiting.Values)
            HandleRequest(request, client);
    }

    /// <summary>Defers the request and returns true if its caller must first be looked up.</summary>
    private bool WaitsForUser(IRequest request, IActorRef client)
    {
        var uid = UidOf(request.Head.Claim);
        if (_knownCallers.ContainsKey(uid))
        {
            if (_staleCallers.Remove(uid))
                LookUp(uid);
            return false;
        }
        if (!_newCallers.TryGetValue(uid, out var waiting))
        {
            _newCallers[uid] = waiting = [];
            LookUp(uid);
        }
        waiting[request.Head.Op] = (request, client);
        return true;
    }

    /// <summary>Returns the caller's uid. The command line claims root even if its ticket names a user.</summary>
    private uint UidOf(Claim claim)
    {
        if (
            claim.Login.Length > 0
            || LoginText.IsLogin(claim.Token)
            || Macaroon.IsMacaroon(ClaimRules.UnwrapToken(claim.Token))
        )
            return Identify(claim).Who.Uid;
        return claim is { Uid: 0, Ticket.Length: > 0 }
            ? SignedTicket.Open(claim.Ticket, _parts.AllKeys, _parts.Clock.Now).Ticket?.Uid ?? 0
            : claim.Uid;
    }

    private void LookUp(uint uid) =>
        SystemUsers
            .FindAsync(uid, LookupTimeout)
            .PipeTo(
                Self,
                success: user => new GatewaySignals.UserLookedUp(uid, user, IsAnswer: true),
                failure: _ => new GatewaySignals.UserLookedUp(uid, null, IsAnswer: false)
            );
}
