using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Lets a save keep the privacy of a hard link, whose directory may not have the file's mode.</summary>
internal sealed class LinkPrivacy(DirectorySession session)
{
    /// <summary>Precedes a request that takes a name away. Returns the error, if any.</summary>
    public async Task<IFinal?> AnnounceAsync(DirectoryId directory, EosPath path)
    {
        if (!session.Caller.HasNoModes)
            return null;

        var named = await session.AskAsync(session.Lookup(directory, path.Name));
        if (named is not DirectoryProtocol.Found { Entry: FileEntry { File: { IsHardLink: true } link } })
            return null;
        if (await SharedFiles.Of(session).FindAsync(directory, link.Link) is not { } home)
            return null;

        var file = home.File.File;
        if (await session.AskAsync(session.Lookup(home.Directory, "")) is DirectoryProtocol.Found there)
            file = PosixRules.Leaving(there.Self, file);
        var reply = await session.ChangeWithOwnIdAsync(call => new VacateLink(directory, call, path.Name, file));
        return reply is DirectoryProtocol.Done ? null : session.OutcomeOf(reply, path);
    }
}
