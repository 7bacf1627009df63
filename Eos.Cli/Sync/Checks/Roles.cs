using Eos.Api;
using Eos.Client;

namespace Eos.Cli.Sync;

/// <summary>Lets a check that root runs ask questions as another user.</summary>
internal static class Roles
{
    /// <summary>Returns a client with the same connection, which must not be disposed.</summary>
    public static EosClient ActAs(this EosClient root, Owner user) =>
        root.As(root.Claim with { RoleUid = user.Uid, RoleGid = user.Gid });
}
