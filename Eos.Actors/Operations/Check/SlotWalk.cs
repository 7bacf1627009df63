using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Operations.CheckPosition;

namespace Eos.Operations;

/// <summary>
/// Feeds the directories of a slot range to the check, in the metadata store's order. It needs no paths, so it also
/// finds unreachable directories. It holds one page of the directory list and a few pages of entries.
/// </summary>
internal sealed class SlotWalk(
    IOperationContext context,
    TreeReport report,
    OperationFacts facts,
    CheckVisitor visitor,
    IndexCheck rows
)
{
    /// <returns>False if directories are not stored in slots, in which case nothing was done.</returns>
    public async Task<bool> RunAsync(InSlots from)
    {
        var range = from.Range;
        var after = from.Directory is { } last ? DirectorySharding.PersistenceIdOf(last) : NameBefore(from.Slot);
        if (from is { Directory: { } begun, Name: { } name })
            await VisitAsync(range, begun, PeekAsync(begun, name), isBegun: true);

        do
        {
            if (await context.ListDirectoriesAsync(after) is not { } listed)
                return false;

            var ids = listed.Ids.Select(id =>
                DirectorySharding.DirectoryOf(id[DirectorySharding.PersistenceIds.Length..])
            );
            await VisitAllAsync(range, [.. ids.TakeWhile(range.Has)]);
            await visitor.PauseAsync();
            after = listed.Next;
        } while (after.Length > 0 && range.Has(Slots.ComputeSlot(after)));

        return true;
    }

    /// <summary>Returns a persistence id in the slot that sorts before those of all directories.</summary>
    private static string NameBefore(int slot) =>
        Enumerable.Range(0, int.MaxValue).Select(n => $"{n}").First(name => Slots.ComputeSlot(name) == slot);

    /// <summary>Visits the directories, prefetching the first page of the next ones.</summary>
    private async Task VisitAllAsync(SlotRange range, List<DirectoryId> directories)
    {
        var ahead = new Queue<Task<Page?>>();
        var asked = 0;
        foreach (var directory in directories)
        {
            while (asked < directories.Count && ahead.Count < facts.Settings.WalkWidth)
                ahead.Enqueue(PeekAsync(directories[asked++], ""));
            await VisitAsync(range, directory, ahead.Dequeue(), isBegun: false);
        }
    }

    /// <summary>Visits a directory. Subdirectories count at their entries; a new one may not be stored yet.</summary>
    private async Task VisitAsync(SlotRange range, DirectoryId id, Task<Page?> first, bool isBegun)
    {
        var directory = CheckFindings.NodeById(id);
        var done = new InSlots(range, SlotRange.SlotOf(id), id);
        var page = await first;
        if (!isBegun && id == DirectoryId.Root)
            report.Directories++;
        else if (!isBegun && page is not null)
            rows.AddFoundById(id);

        while (page is not null)
        {
            VisitPage(directory, page);
            if (!page.More)
                break;

            report.At = (done with { Name = page.Entries[^1].Name }).ToString();
            var next = PeekAsync(id, page.Entries[^1].Name);
            await visitor.PauseAsync();
            page = await next;
        }

        if (page is null)
            ((ITreeVisitor)visitor).Lose(directory);
        else
            visitor.Leave(directory);
        report.At = done.ToString();
        await visitor.PauseAsync();
    }

    private void VisitPage(TreeNode directory, Page page)
    {
        directory.Counts = page.Counts;
        foreach (var entry in page.Entries)
        {
            if (entry is ChildEntry)
                report.Directories++;
            else
                report.Files++;
            visitor.Count(directory, entry);
        }
    }

    /// <summary>Reads a page, or returns null if the directory is removed or not yet initialized.</summary>
    private async Task<Page?> PeekAsync(DirectoryId directory, string after) =>
        await context.AskDirectoryAsync(new Peek(directory, facts.NewOp(), after, EntryPages.MaxEntries)) as Page;
}
