using System.Runtime.CompilerServices;
using Eos.Client;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Mount;

/// <summary>The ids and credentials that determine the identity of a process.</summary>
/// <param name="ProcessCredentials">The process's own credentials, or null if it has none or they are not used.</param>
/// <param name="TicketCache">The contents of the process's Kerberos ticket cache.</param>
internal sealed record Login(uint Uid, uint Gid, ProcessLogin? ProcessCredentials, byte[] TicketCache)
{
    public static readonly Shape<Login> Codec = new(
        "mount-login",
        (v, w) =>
        {
            w.UInt(1, v.Uid);
            w.UInt(2, v.Gid);
            w.Flag(3, v.ProcessCredentials is not null);
            w.Text(4, v.ProcessCredentials?.Token ?? "");
            w.Text(5, v.ProcessCredentials?.Key ?? "");
            w.Text(6, v.ProcessCredentials?.CacheHash ?? "");
            w.Bytes(7, v.TicketCache);
            w.Flag(240, v.ProcessCredentials?.Grid?.IsProxy ?? false);
            w.Text(241, v.ProcessCredentials?.Grid?.Text ?? "");
            w.Text(242, v.ProcessCredentials?.Grid?.Path ?? "");
            w.Text(243, v.ProcessCredentials?.View ?? "");
        },
        r => new Login(
            r.UInt32(1),
            r.UInt32(2),
            r.Flag(3)
                ? new ProcessLogin(r.UInt32(1), r.Text(4), r.Text(5), r.Text(6))
                {
                    Grid = r.Text(241) is { Length: > 0 } text
                        ? new GridCredential(r.Flag(240), text, r.Text(242))
                        : null,
                    View = r.Text(243),
                }
                : null,
            r.Bytes(7).ToArray()
        )
    );
}

/// <summary>Selects the client, and thus the identity, that is used for each process.</summary>
/// <param name="mounterClient">The client of the user who created the mount.</param>
/// <param name="isTrusted">Whether the instance allows that user to impersonate others.</param>
/// <param name="logins">The clients for per-process credentials, or null if those are not used.</param>
internal sealed class Callers(
    EosClient mounterClient,
    bool allowsOthers,
    bool isTrusted,
    ProcessLoginClients? logins,
    ulong mount
)
{
    private readonly (uint Uid, uint Gid) _mounter = (Libc.Uid, Libc.Gid);
    private readonly Dictionary<(uint Uid, uint Gid), EosClient> _roles = [];
    private readonly ConditionalWeakTable<EosClient, Login> _loginsOfClients = [];

    /// <summary>The identity that all clients embed in their operation ids.</summary>
    public MountAuthor Author { get; } = new(mount);

    public bool HasOwnLogins => logins is not null;

    public async ValueTask<EosClient> FindAsync(FuseRequest request)
    {
        if (logins is null)
            return ClientOf(new Login(request.Uid, request.Gid, ProcessCredentials: null, []));

        var (process, found, cache) = await logins.ReadAsync(request.Pid, request.Uid);
        var regular = ClientOf(new Login(request.Uid, request.Gid, found, cache));
        var isGiven = found is { CacheHash: "" }; // A token or key that the process was given always counts.
        var discovered = isGiven ? null : await logins.Grid.FindAsync(process, request.Uid, regular);
        return discovered is null ? regular : ClientOf(new Login(request.Uid, request.Gid, discovered, []));
    }

    public EosClient ClientOf(Login login)
    {
        var client = Choose(login);
        client.Operations.Mount = Author;
        _loginsOfClients.TryAdd(client, login);
        return client;
    }

    /// <summary>Returns a client with a supplementary group as its primary group, as after <c>newgrp</c>.</summary>
    /// <returns>Null if the process is not in the group, or the mount does not impersonate it.</returns>
    public EosClient? InGroup(FuseRequest request, uint? gid) =>
        allowsOthers
        && isTrusted
        && gid is { } group
        && LoginOf(request.Caller).ProcessCredentials is null
        && IsGroupMember(request.Pid, group)
            ? ClientOf(new Login(request.Uid, group, ProcessCredentials: null, []))
            : null;

    /// <summary>Returns the login from which the next worker can recreate a client.</summary>
    public Login LoginOf(EosClient client) =>
        _loginsOfClients.TryGetValue(client, out var login)
            ? login
            : throw new InvalidOperationException("no login is registered for this client");

    public Task CloseUnusedAsync() => logins?.CloseUnusedAsync() ?? Task.CompletedTask;

    private static bool IsGroupMember(uint pid, uint gid)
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
        if (logins is not null && login.ProcessCredentials is not null)
            return logins.ClientOf(login.ProcessCredentials, login.TicketCache);

        var ids = (login.Uid, login.Gid);
        if (!allowsOthers || ids == _mounter)
            return mounterClient;
        if (!isTrusted && logins is not null)
            return logins.Nobody;
        if (!_roles.TryGetValue(ids, out var client))
            _roles[ids] = client = mounterClient.As(mounterClient.Claim with { RoleUid = ids.Uid, RoleGid = ids.Gid });
        return client;
    }
}
