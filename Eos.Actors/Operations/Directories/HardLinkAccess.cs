using Eos.Api;
using Eos.Namespace;
using static Eos.Operations.DirectoryClient;

namespace Eos.Operations;

/// <summary>Decides whether a hard link gives access to a file whose directory the caller may not enter.</summary>
internal sealed class HardLinkAccess(DirectorySession session)
{
    /// <summary>With POSIX permissions, lets a link made by the file's owner bypass the target's directory.</summary>
    public async Task<bool> TryGrantAsync(Place place, string name, EosPath file)
    {
        var isRestricted = session.Caller.Token is not null || session.LinkedHome is not null;
        if (isRestricted || session.Authorize(EntryAction.Stat, file) is not null)
            return false;
        var reply = await session.AskAsync(session.Lookup(place.Directory, name));
        if (reply is not DirectoryProtocol.Found { Entry: FileEntry link } found)
            return false;
        if (!found.Self.IsPosix() || session.Authorize(EntryAction.Enter, place.Path, found.Self) is not null)
            return false;
        var shared = SharedFiles.Of(session);
        if (await shared.FindAsync(place.Directory, file.Name) is not { } home)
            return false;
        var creator = HardLinkRules.CreatorOf(link.File)?.Uid;
        if (creator != 0 && creator != home.File.File.Owner.Uid)
            return false;
        if (await shared.IsOutsidersLinkAsync(home, new(place.Directory, name)))
            return false;
        session.LearnLinkedFile(file.Parent, new(home.Directory, home.File.File.Id));
        return true;
    }
}
