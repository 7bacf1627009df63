using Eos.Client;

namespace Eos.Mount;

/// <summary>As whom the instance is asked for a process.</summary>
/// <param name="own">The client of the user who has mounted.</param>
/// <param name="isTrusted">The instance lets that user act as others.</param>
/// <param name="logins">Null: what processes have to log in with is not looked at.</param>
internal sealed class Callers(EosClient own, bool allowsOthers, bool isTrusted, OwnLogins? logins)
{
    private readonly (uint Uid, uint Gid) _mounter = (Libc.Uid, Libc.Gid);
    private readonly Dictionary<(uint Uid, uint Gid), EosClient> _roles = [];

    public async ValueTask<EosClient> FindAsync(FuseRequest request)
    {
        if (logins is not null && await logins.FindAsync(request.Pid, request.Uid) is { } loggedIn)
            return loggedIn;

        var ids = (request.Uid, request.Gid);
        if (!allowsOthers || ids == _mounter)
            return own;
        if (!isTrusted && logins is not null)
            return logins.Nobody;
        if (!_roles.TryGetValue(ids, out var client))
            _roles[ids] = client = own.As(own.Claim with { RoleUid = ids.Uid, RoleGid = ids.Gid });
        return client;
    }

    public Task CloseUnusedAsync() => logins?.CloseUnusedAsync() ?? Task.CompletedTask;
}
