using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Scheduling;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Starts and completes the fills of files. While a file has one, every commit either is in its log or ends it, so that
/// a complete fill always has the file's current version.
/// </summary>
internal static class FillRules
{
    public static Decision Set(DirectoryState s, SetFill c, Facts facts)
    {
        if (!c.Call.Caller.IsRoot)
            return c.Refuse(Errno.NotPermitted, "only root can copy replicas");
        if (s.Entries.Find(c.Name) is not FileEntry { File: var file } entry || file.Id != c.File)
            return c.Refuse(Errno.NoEntry, $"no such file '{c.Name}'");

        var (stamp, content) = (c.StampAt(facts), file.Content);
        var decision = Decision.Answer(c.Done());
        if (content.ActiveFill?.Id != c.Fill?.Id)
        {
            if (content.ActiveFill?.Id != c.Supersedes || !content.Locations.ToHashSet().SetEquals(c.Locations))
                return c.Refuse(Errno.TryAgain, "the locations of the file have changed");
            if (c.Fill is null)
                return FillPolicy.NeedsFills(content)
                    ? c.Refuse(Errno.TryAgain, "the file needs its new copy")
                    : Change(s, entry, content with { Fills = [] }, stamp, c.Done());
            if (ValidateStart(s, file, c.Fill) is { } error)
                return c.Refuse(error) with { Effects = DeletionRules.BlockingOrders(s, file.Id, c.Fill.Target) };
            decision = Change(
                s,
                entry,
                FillPolicy.Start(content, c.Fill with { Basis = FileVersion.Of(file) }),
                stamp,
                c.Done()
            );
        }

        // The commit of an update that began without the fill moves the basis, so the copy must not begin before it.
        var unlogged = c.Fill is null ? [] : UpdatesOf(s, file.Id).FindAll(update => update.Plan.Fill is null);
        return unlogged.Exists(update => OpenRules.IsInUse(update, facts))
            ? decision with
            {
                Reply = c.Refuse(Errno.Busy, "the file is being written").Reply,
            }
            : WithEnded(decision, unlogged, stamp);
    }

    /// <summary>Answers the target of a fill, and completes the fill if the query reports that.</summary>
    public static Decision Answer(DirectoryState s, FstProtocol.WhoOwns q, Facts facts)
    {
        var owned = (FstProtocol.Owned)DeletionRules.WhoOwns(s, q, facts.DeletionPause, facts.Now).Reply!;
        if (s.Entries.FileOf(q.File!.Value) is not { File: var file } entry)
            return Decision.Answer(owned);

        var stamp = new Stamp(q.Asked, 0, facts.Now);
        var updates = UpdatesOf(s, file.Id);
        var idle = updates.FindAll(update => !OpenRules.IsInUse(update, facts));
        var isRunning = idle.Count < updates.Count;
        var decision = Decision.Answer(Describe(file));
        if (file.Content.ActiveFill is not { } fill || fill.Target != q.Fs)
            return decision;

        if (fill.Id == q.CompletedFill && !(isRunning && fill.IsComplete))
        {
            // Changing the locations would make the running update fail, so its commit does that.
            var next = isRunning
                ? FillPolicy.WithActive(file.Content, fill with { IsComplete = true })
                : FillPolicy.Complete(file.Content);
            decision = Change(s, entry, next, stamp, Describe(file with { Content = next }));
        }
        return WithEnded(decision, idle, stamp);

        FstProtocol.Owned Describe(FileRecord record) =>
            owned with
            {
                File = record with { Attributes = record.Attributes.Clear() },
                IsChanging = FillPolicy.IsChanging(record, facts.Now),
            };
    }

    /// <summary>Checks that an update knows the file's fill, and that one which it starts is possible.</summary>
    public static Refusal? ValidateOpen(DirectoryState s, OpenPlan plan, FileRecord file) =>
        plan.StartsFill ? ValidateStart(s, file, plan.Fill!)
        : plan.Fill?.Id != file.Content.ActiveFill?.Id
            ? new Refusal(Errno.Stale, "a copy of the file has begun or ended")
        : null;

    /// <summary>
    /// Returns the file's copies after the commit of an update, or the reason why it must be refused.
    /// </summary>
    public static (Content Copies, Refusal? Refusal) Commit(
        DirectoryState s,
        OpenPlan plan,
        FileRecord file,
        FstProtocol.CommitFile c
    )
    {
        var content = file.Content;
        // A fill that was started during the update has logged nothing yet, and can begin after it instead.
        var isRebased =
            plan.Fill is null && content.Fills is [{ Stale.IsEmpty: true } begun] && begun.Basis.Open == file.Open;
        if (!isRebased && ValidateOpen(s, plan, file) is { } error)
            return (content, error);

        if (plan.StartsFill)
            content = FillPolicy.Start(content, plan.Fill!);
        var logged = plan.Fill is not null && c.Locations.Contains(plan.Fill.Target) ? content.ActiveFill : null;
        var updated = content.Locations.RemoveAll(fs => !c.Locations.Contains(fs) || fs == logged?.Target);
        var copies = updated.Length + (logged is not null && FillPolicy.AddsCopy(logged, updated) ? 1 : 0);
        if (
            c.Locations.Except(updated).Any(fs => fs != logged?.Target)
            || updated.Length < content.Layout.Needed
            || (copies < FillPolicy.MinCopies(file.Content) && !plan.IsOnLastDisk)
        )
            return (content, new Refusal(Errno.Invalid, "the replicas are not on the planned filesystems"));

        if (logged is not null)
        {
            content = FillPolicy.AfterLoggedUpdate(content, updated, file.Open);
            // A follow-up open keeps its locations.
            return (logged.IsComplete && c.Next is null ? FillPolicy.Complete(content) : content, null);
        }

        var basis = new FileVersion(c.Open, content.Generation + 1, c.Size);
        return (
            content with
            {
                Locations = updated,
                Fills = isRebased ? [content.Fills[0] with { Basis = basis }] : [],
            },
            null
        );
    }

    /// <summary>Returns EAGAIN if the file has a fill, which relies on its locations staying as they are.</summary>
    public static Refusal? ValidateNoFill(FileRecord file) =>
        file.Content.ActiveFill is { } fill
            ? new Refusal(Errno.TryAgain, $"the file is being copied to filesystem {fill.Target}")
            : null;

    public static ImmutableArray<Effect> DeletionOrders(DirectoryId directory, FileRecord file, Content next) =>
        [.. file.Content.Holders.Except(next.Holders).Select(fs => DeletionRules.Order(fs, directory, file.Id))];

    /// <summary>Returns the open updates of a file, including those under a name that it had before.</summary>
    private static List<OpenRecord> UpdatesOf(DirectoryState s, FileId file) =>
        [
            .. s
                .Opens.Values.Where(open => open.File == file && open.Plan.Updates is not null)
                .OrderBy(open => open.Name),
        ];

    private static Decision WithEnded(Decision decision, List<OpenRecord> opens, Stamp stamp) =>
        opens.Count == 0 ? decision : decision.And(new OpensEnded(stamp, [.. opens.Select(open => open.Id)]));

    private static Refusal? ValidateStart(DirectoryState s, FileRecord file, Fill fill) =>
        s.UnlinkedOf(file.Id).Contains(fill.Target)
            ? new Refusal(Errno.Busy, $"an earlier replica on filesystem {fill.Target} is not deleted yet")
            : null;

    private static Decision Change(DirectoryState s, FileEntry entry, Content next, Stamp stamp, object reply) =>
        new(
            [new CopiesChanged(stamp, entry.Name, entry.File.Id, next.Locations, next.Fills)],
            reply,
            DeletionOrders(s.Self!.Id, entry.File, next)
        );
}

/// <summary>
/// Gives a file a fill, unless it has this one already. Root only. The reply is <see cref="Done"/> once the target may
/// begin, and EBUSY while it must wait for an update.
/// </summary>
/// <param name="Fill">Null to end the file's fill, which is refused if the file needs it.</param>
/// <param name="Locations">The exact locations that the file must still have.</param>
/// <param name="Supersedes">The active fill that the file must still have, or null for none.</param>
[Message("dir.set-fill")]
internal sealed partial record SetFill(
    DirectoryId Directory,
    Call Call,
    string Name,
    [Field(4)] FileId File,
    [Field(5)] Fill? Fill,
    [Field(6)] ImmutableArray<FsId> Locations,
    [Field(7)] OpId? Supersedes
) : IFileCommand
{
    LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

    Decision ICommand.Decide(DirectoryState directory, Facts facts) => FillRules.Set(directory, this, facts);
}

/// <summary>Records the locations and fills of a file. Filesystems that it no longer uses delete their data.</summary>
[Message("dir.e.copies-changed")]
internal sealed partial record CopiesChanged(
    Stamp Stamp,
    [Field(2)] string Name,
    [Field(3)] FileId File,
    [Field(4)] ImmutableArray<FsId> Locations,
    [Field(5)] ImmutableArray<Fill> Fills
) : IRepeatableEvent
{
    DirectoryState IEvent.ApplyTo(DirectoryState directory)
    {
        if (directory.FindFile(Name, File) is not { } entry)
            return directory;
        var file = entry.File.WithLocations(Locations);
        return directory.WithHolders(entry, file with { Content = file.Content with { Fills = Fills } });
    }

    Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name) with { Detached = [File] };
}
