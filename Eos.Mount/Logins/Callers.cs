using System.Runtime.CompilerServices;
using Eos.Client;
using Eos.Wire;

namespace Eos.Mount;

/// <summary>All that decides as whom a process acts.</summary>
/// <param name="Own">Null: it has nothing to log in with, or that is not looked at.</param>
/// <param name="Cache">Its tickets of Kerberos.</param>
internal sealed record Login(uint Uid, uint Gid, ProcessLogin? Own, byte[] Cache)
{
    public static readonly Shape<Login> Codec = new(
        "mount-login",
        (v, w) =>
        {
            w.UInt(1, v.Uid);
            w.UInt(2, v.Gid);
            w.Flag(3, v.Own is not null);
            w.Text(4, v.Own?.Token ?? "");
            w.Text(5, v.Own?.Key ?? "");
            w.Text(6, v.Own?.CacheSum ?? "");
            w.Bytes(7, v.Cache);
        },
        r => new Login(
            r.UInt32(1),
            r.UInt32(2),
            r.Flag(3) ? new ProcessLogin(r.UInt32(1), r.Text(4), r.Text(5), r.Text(6)) : null,
            r.Bytes(7).ToArray()
        )
    );
}

/// <summary>As whom the instance is asked for a process.</summary>
/// <param name="own">The client of the user who has mounted.</param>
/// <param name="isTrusted">The instance lets that user act as others.</param>
/// <param name="logins">Null: what processes have to log in with is not looked at.</param>
internal sealed class Callers(EosClient own, bool allowsOthers, bool isTrusted, OwnLogins? logins, ulong mount)
{
    private readonly (uint Uid, uint Gid) _mounter = (Libc.Uid, Libc.Gid);
    private readonly Dictionary<(uint Uid, uint Gid), EosClient> _roles = [];
    private readonly ConditionalWeakTable<EosClient, Login> _loginsOfClients = [];

    public async ValueTask<EosClient> FindAsync(FuseRequest request)
    {
        var found = logins is null ? null : await OwnLogins.ReadAsync(request.Pid, request.Uid);
        return ClientOf(new Login(request.Uid, request.Gid, found?.Login, found?.Cache ?? []));
    }

    public EosClient ClientOf(Login login)
    {
        var client = Choose(login);
        client.Operations.Mount = mount;
        _loginsOfClients.TryAdd(client, login);
        return client;
    }

    /// <summary>The caller with one of its supplementary groups as the primary one, as after `newgrp`.</summary>
    /// <returns>Null: the process is not in that group, or the mount does not vouch for its ids.</returns>
    public EosClient? InGroup(FuseRequest request, uint? gid) =>
        allowsOthers && isTrusted && gid is { } group && LoginOf(request.Caller).Own is null && IsIn(request.Pid, group)
            ? ClientOf(new Login(request.Uid, group, Own: null, []))
            : null;

    /// <summary>By which the next worker gets such a client.</summary>
    public Login LoginOf(EosClient client) =>
        _loginsOfClients.TryGetValue(client, out var login)
            ? login
            : throw new InvalidOperationException("no process has this client");

    public Task CloseUnusedAsync() => logins?.CloseUnusedAsync() ?? Task.CompletedTask;

    private static bool IsIn(uint pid, uint gid)
    {
        try
        {
            return File.ReadLines($"/proc/{pid}/status")
                .Any(line => line.Split() is ["Groups:", .. var groups] && groups.Contains($"{gid}"));
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private EosClient Choose(Login login)
    {
        if (logins is not null && login.Own is not null)
            return logins.ClientOf(login.Own, login.Cache);

        var ids = (login.Uid, login.Gid);
        if (!allowsOthers || ids == _mounter)
            return own;
        if (!isTrusted && logins is not null)
            return logins.Nobody;
        if (!_roles.TryGetValue(ids, out var client))
            _roles[ids] = client = own.As(own.Claim with { RoleUid = ids.Uid, RoleGid = ids.Gid });
        return client;
    }
}
