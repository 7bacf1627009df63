using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Removes the file of an unfinished upload, or the directory of its parts, if nothing changes it.</summary>
/// <param name="oldest">What has changed since then stays.</param>
internal sealed class LeftOverJob(SourceItem item, Instant oldest, JobStart start) : LruJob(start)
{
    /// <summary>No upload has more, with those that were sent twice.</summary>
    private const int MaxParts = 20_000;

    protected override async Task<IFinal> RunAsync()
    {
        var path = (await AscendAsync(item.Directory, new Stack<string>()))?.Child(item.Name);
        if (path is null || IsSpared(path, Facts.Settings.Instance))
            return new JobResult(Op, null);

        var failure = await AskAsync(Lookup(item.Directory, item.Name)) switch
        {
            DirectoryProtocol.Found { Entry: FileEntry { File: { IsHardLink: false } file } }
                when file.Times.Changed <= oldest => await RemoveAsync(path, item.Directory, file),
            DirectoryProtocol.Found { Entry: ChildEntry } => await RemovePartsAsync(path),
            _ => null,
        };
        return new JobResult(Op, failure);
    }

    /// <summary>
    /// Parts are what S3 has put there, or numbered files of the owner of a directory with its parent's mode. Any other
    /// directory stays: a user may have given such a name to a directory that he may not empty.
    /// </summary>
    private async Task<Refusal?> RemovePartsAsync(EosPath path)
    {
        if (await FindAsync(path) is not (FoundDirectory { Record: var folder }, _) || folder.Times.Changed > oldest)
            return null;
        if (!folder.HoldsParts() && (await KnowAsync(path.Parent)).Value?.Record.Mode != folder.Mode)
            return null;

        var parts = new List<FileEntry>();
        for (var more = true; more; )
        {
            var peek = new DirectoryProtocol.Peek(
                folder.Id,
                Facts.NewOp(),
                parts.LastOrDefault()?.Name ?? "",
                EntryPages.MaxEntries
            );
            if (await Context.AskDirectoryAsync(peek) is not DirectoryProtocol.Page page)
                break;
            if (parts.Count > MaxParts || !page.Entries.All(entry => IsOldPart(entry, folder)))
                return null;

            parts.AddRange(page.Entries.OfType<FileEntry>());
            more = page.More;
        }

        foreach (var part in parts)
        {
            if (await RemoveAsync(path.Child(part.Name), folder.Id, part.File) is { } failure)
                return failure;
        }

        return await RemoveEmptyAsync(path);
    }

    private bool IsOldPart(DirectoryEntry entry, DirectoryRecord folder) =>
        entry is FileEntry { File: var file }
        && (folder.HoldsParts() || (entry.Name.All(char.IsAsciiDigit) && file.Owner.Uid == folder.Owner.Uid))
        && file.Times.Changed <= oldest;
}
