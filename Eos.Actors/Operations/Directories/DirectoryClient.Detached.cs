using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Files that were removed and wait for their replicas to be deleted: they have no path, and are meant by their
/// numbers.
/// </summary>
public partial class DirectoryClient
{
    /// <summary>
    /// What an error text says of the number of a file that is not there, and may have been: EOS's word for that.
    /// </summary>
    private const string Tombstone = "no such file, or only its deletion tombstone";

    /// <summary>
    /// The file that is meant, if it is in no directory any more, and which directory keeps its record. Only where
    /// <see cref="TakesDetached"/>; <see cref="ParseAsync"/> finds no path for it.
    /// </summary>
    protected (DirectoryId Keeper, FileEntry File)? Detached { get; private set; }

    /// <summary>The operation knows what to do with a detached file; for all others there is no such file.</summary>
    protected virtual bool TakesDetached => false;

    private async Task<Refused?> FindDetachedAsync(string text, DirectoryId keeper, FileId file)
    {
        var reply = await AskAsync(new DirectoryProtocol.LookDetached(keeper, facts.NewOp(), file));
        if (reply is not DirectoryProtocol.DetachedFound { File: { } found })
            return null;
        if (!MaySee(found.File))
            return Refuse(
                Errno.AccessDenied,
                $"{text}: a file that was removed is shown to its owner and to administrators"
            );
        Detached = (keeper, found);
        return null;
    }

    /// <summary>No directory stands above it whose rules would say more.</summary>
    private bool MaySee(FileRecord file) =>
        Caller.Token is null
        && Who.Scopes is null
        && (Caller.IsPrivileged || (Caller.Uid == file.Owner.Uid && Caller.Uid != VirtualIdentity.NobodyId));
}
