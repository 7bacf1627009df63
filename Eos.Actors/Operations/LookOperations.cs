using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Returns one page of <c>ls</c>. The path is cached after the first page, so each further page takes one query, which
/// is the main cost of a long listing over a slow link.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ListOperation(List request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseAsync(request.Path);
        if (refused is not null)
            return refused;
        var ((place, reply), end) = await AskAtAsync(path, directory => new DirectoryProtocol.ReadPage(
            directory,
            Facts.NewOp(),
            request.After,
            EntryPages.MaxEntries
        ));
        if (end is Refused { Why: Errno.NotADirectory })
            return await ListFileAsync(path);
        if (end is not null)
            return end;
        if (reply is not DirectoryProtocol.Page page)
            return Refuse(reply, path);
        if (Authorize(EntryAction.List, place.Path, page.Self) is { } denied)
            return Refuse(denied, path);

        var entries = await ResolveHardLinksAsync(page);
        if (await RepeatIfFlushedAsync(page.Directory, entries.Select(one => one.Entry)) is { } again)
            return again;

        var replies = request.Long ? await QuerySubdirectoriesAsync(page) : [];
        if (
            request.Head.Claim.IsSyncClient
            && replies.OfType<DirectoryProtocol.Refused>().FirstOrDefault() is { } failed
        )
            return Refuse(failed, path); // The seed of that subdirectory would give it an old tag and old rights.

        var known = replies.OfType<DirectoryProtocol.Found>().ToDictionary(found => found.Directory);
        var rows = entries.Select(one => Row(one.Entry, page.Self, known).WithHome(one.Home, []));
        var listing = new Listing(Op, [.. rows], page.More);
        return await new SyncStates(Session).AddAsync(
            listing,
            place,
            page.Self,
            entries.Select(one => one.Entry),
            known
        );
    }

    /// <returns>The page after mounts have committed their buffered writes, or null if there are none.</returns>
    private async Task<IFinal?> RepeatIfFlushedAsync(DirectoryId directory, IEnumerable<DirectoryEntry?> entries)
    {
        if (!request.FlushesMounts)
            return null;

        var writes = new BufferedWrites(Op, Facts, Context);
        foreach (var file in entries.OfType<FileEntry>())
            writes.Add(directory, file.Name, file.File);
        return await writes.FlushAsync()
            ? await new ListOperation(request with { FlushesMounts = false }, Who, Facts).RunAsync(Context)
            : null;
    }

    /// <summary>Returns the page's entries, with hard links replaced by their target files.</summary>
    private async Task<IEnumerable<(DirectoryEntry Entry, DirectoryId Home)>> ResolveHardLinksAsync(
        DirectoryProtocol.Page page
    )
    {
        if (!page.Entries.Any(entry => entry is FileEntry { File.IsHardLink: true }))
            return page.Entries.Select(entry => (entry, page.Directory));

        var outcomes = new List<LinkOutcome>();
        foreach (var some in page.Entries.Chunk(Facts.Settings.WalkWidth))
            outcomes.AddRange(await Task.WhenAll(some.Select(entry => Shared.ResolveAsync(page.Directory, entry))));

        var shown = outcomes.OfType<LinkOutcome.Present>().Select(one => (one.Entry, one.Home));

        // Keep the last entry, because its name is the cursor for the next page.
        return page.More && outcomes[^1] is LinkOutcome.Removed
            ? shown.Append((page.Entries[^1], page.Directory))
            : shown;
    }

    /// <summary>Lists a single file as a page with one entry.</summary>
    private async Task<IFinal> ListFileAsync(EosPath path)
    {
        var (found, end) = await StatEntryAsync(path);
        if (end is not null || found is not FoundFile file)
            return end ?? new Unknown(Op, $"{path}: changed concurrently");
        var outcome = request.After.Length == 0 ? await Shared.ResolveAsync(file.Parent, file.Entry) : null;
        var shown = (outcome as LinkOutcome.Present)?.Entry;
        return await RepeatIfFlushedAsync(file.Parent, [shown])
            ?? new Listing(Op, shown is null ? [] : [Row(shown, file.Above, [])], More: false);
    }

    /// <summary>Queries each subdirectory on the page for its current record and totals.</summary>
    private Task<IReadOnlyList<DirectoryProtocol.IReply?>> QuerySubdirectoriesAsync(DirectoryProtocol.Page page) =>
        AskAllAsync(page.Entries.OfType<ChildEntry>().Select(child => Lookup(child.Id, "")));

    private Entry Row(
        DirectoryEntry entry,
        DirectoryRecord? parent,
        Dictionary<DirectoryId, DirectoryProtocol.Found> known
    ) =>
        entry switch
        {
            FileEntry f => EntryListing.ToEntry(f.Name, f.File.ShownTo(Caller, parent)),
            ChildEntry c when known.TryGetValue(c.Id, out var found) => EntryListing.ToEntry(
                c.Name,
                found.Self,
                found.Tree.Bytes
            ) with
            {
                OtherLinks = found.Counts.Directories,
            },
            ChildEntry c => EntryListing.ToEntry(c.Name, c.Seed, 0) with { IsModeInherited = false }, // May be stale.
            _ => throw new InvalidOperationException($"unhandled entry type {entry.GetType().Name}"),
        };
}

/// <summary>Implements <c>stat</c>. A file's size includes acknowledged writes that are not yet committed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StatOperation(Stat request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseAsync(request.Path);
        if (refused is not null)
            return refused;
        var (found, end) = await StatEntryAsync(path, follow: true);
        if (found is FoundFile { Record.Opened.Delegation: not null } delegated)
        {
            var writes = new BufferedWrites(Op, Facts, Context);
            writes.Add(delegated.Parent, delegated.Entry.Name, delegated.Record);
            if (await writes.FlushAsync())
                (found, end) = await StatEntryAsync(path, follow: true);
        }
        if (found is FoundFile { Writer: { } fs } open && !request.IsOfStored)
        {
            if (await AskAnsweredLengthAsync(open, fs) is { } answered && answered > open.Record.Content.Size)
            {
                var shown = open.ShownTo(Caller);
                var longer = shown with { Content = shown.Content with { Size = answered } };
                return new Status(Op, path.ToString(), EntryListing.ToEntry(open.Entry.Name, longer));
            }
            (found, end) = await StatEntryAsync(path, follow: true); // The writer may have committed since.
        }
        if (end is not null)
            return end;
        var entry = found is FoundFile file
            ? EntryListing.ToEntry(file.Entry.Name, file.ShownTo(Caller))
            : EntryListing.ToEntry(path.Name, ((FoundDirectory)found).Record, ((FoundDirectory)found).Tree.Bytes);
        var status = new Status(Op, path.ToString(), entry) { RealPath = request.IsOfStored ? $"{found.Path}" : "" };
        if (request.ChecksLink && found is FoundFile { Record: var linked })
            status = status with
            {
                IsProtectedLink = await new ProtectedLinks(Facts, Context).ContainsAsync(path, linked),
            };
        return await new SyncStates(Session).AddAsync(status, found);
    }
}

/// <summary>Implements <c>fileinfo</c>, which returns the full record of a file or directory.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class InformOperation(Inform request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override bool TakesDetached => true;

    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseAsync(request.Path);
        if (Detached is { File: var removed })
            return new FileInformation(Op, removed.Name, default, removed.File, []) { Unlinked = removed.Unlinked };
        if (refused is not null)
            return refused;
        var (found, end) = await StatEntryAsync(path);
        return found switch
        {
            FoundFile file => await InformationOfAsync(path, file),
            FoundDirectory directory => InformationOf(path, directory),
            _ => end!,
        };
    }

    private async Task<FileInformation> InformationOfAsync(EosPath path, FoundFile file)
    {
        if (
            file.Record is { InSnapshot: { } item, Content.Size: > 0 } shown
            && await new PreservedFiles(item.Mark, Facts, Context).FindDataAsync(shown) is { File: { } stored }
        )
            file = file with
            {
                Entry = new(file.Entry.Name, shown with { Content = PreservedFiles.ContentOf(shown, stored) }),
            };

        var content = file.Record.Content;
        var findings = content.Locations.IsEmpty ? [] : await ServiceRows.ReadFindingsAsync(Context, file.Record.Id);
        var health = Facts.Places.Evaluate(content, findings);
        var replicas = ViewRules.Filesystems(Facts.View(), content.Locations, Facts.Now, Facts.Settings.OfflineAfter);
        return new FileInformation(Op, path.ToString(), file.Parent, file.ShownTo(Caller), [.. replicas])
        {
            Unlinked = file.Entry.Unlinked,
            IsBeingWritten = file.IsBeingWritten,
            WantedCopies = health.Wanted,
            Damaged = [.. health.Bad.Select(place => place.Fs)],
            Absent = [.. health.Offline.Select(place => place.Fs)],
            Dead = [.. health.Dead.Select(place => place.Fs)],
        };
    }

    private DirectoryInformation InformationOf(EosPath path, FoundDirectory directory) =>
        new(
            Op,
            path.ToString(),
            directory.Record,
            directory.Counts.Files,
            directory.Counts.Directories,
            directory.Counts.Bytes
        )
        {
            Tree = directory.Tree,
        };
}
