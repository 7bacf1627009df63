using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Creates the directories of a copied tree.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DirectoryCopies
{
    private const uint OthersList = Modes.OthersRead | Modes.OthersExecute;

    /// <summary>Checks whether the mode denies listing a directory to users outside its owner and group.</summary>
    /// <param name="mode">The permission bits.</param>
    public static bool IsPrivate(uint mode) => (mode & OthersList) != OthersList;

    /// <summary>
    /// Creates an empty directory that is no more permissive than its source. The copy of a public directory gets the
    /// mode of its new parent. The copy of a private one keeps the group bits only if it has the same group.
    /// </summary>
    /// <param name="client">The client that acts for the user.</param>
    /// <param name="target">The path of the new directory.</param>
    /// <param name="mode">The mode of the source.</param>
    /// <param name="gid">The group of the source, or null if the source is not in this instance.</param>
    /// <param name="cancel">Cancels the requests.</param>
    public static Task CopyDirectoryAsync(
        this EosClient client,
        string target,
        uint mode,
        uint? gid,
        CancellationToken cancel
    ) => client.CopyDirectoryAsync(target, mode, gid, isModeInherited: false, cancel);

    /// <summary>Also passes on that the source's mode was inherited, so that a team gets access to the copy.</summary>
    internal static async Task CopyDirectoryAsync(
        this EosClient client,
        string target,
        uint mode,
        uint? gid,
        bool isModeInherited,
        CancellationToken cancel
    )
    {
        await client
            .AskAsync<Done>(
                head => new MakeDirectory(head, target, Parents: false, IsPrivate(mode) ? Modes.OwnerBits : null)
                {
                    IsModeInherited = isModeInherited || !PrivateEntries.IsPrivate(mode),
                },
                cancel
            )
            .ConfigureAwait(false);
        if (!IsPrivate(mode) || (mode & Modes.GroupBits) == 0 || gid is null)
            return;
        var made = (await client.StatAsync(target, cancel).ConfigureAwait(false)).Attributes;
        var allowed = ModeAccess.ModeOfCopy(made.Owner with { Gid = gid.Value }, mode, null, made.Owner.Gid);
        if ((allowed & Modes.GroupBits) != 0)
            await client.ChangeModeAsync(target, Modes.OwnerBits | allowed, cancel).ConfigureAwait(false);
    }
}
