using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Opens for writing, and their commits.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class OpenRules
{
    /// <summary>Data servers renew an open every 10 s. A renewal that comes sooner is not stored.</summary>
    private static readonly TimeSpan RenewalsStoredEvery = TimeSpan.FromSeconds(8);

    /// <summary>Without a stored renewal for so long, its client has most likely gone, or has never come.</summary>
    private static readonly TimeSpan SilentAfter = TimeSpan.FromSeconds(32);

    public static Decision OpenFile(DirectoryState s, OpenFile c, Facts facts)
    {
        var entry = s.Entries.Find(c.Name);
        c = KeyRules.Restrict(s, c, entry);
        c = c with
        {
            Plan = RewriteRules.CheckSettings(
                s.Self!,
                c.Call.Caller,
                RewriteRules.Adapt(ImportRules.Restrict(s.Self!, c.Call.Caller, c.Plan), entry),
                entry
            ),
        };
        if (ValidateOpening(s, c, entry) is { } refusal)
            return c.Refuse(refusal);
        if (entry is FileEntry { File.IsLink: true } link)
            return Decision.Answer(LinkMet.Of(c, link.File));
        if (
            (
                ValidateWriting(s, c, entry as FileEntry, facts)
                ?? ImportRules.Validate(s, c, entry as FileEntry, facts)
            ) is
            { } error
        )
            return c.Refuse(error);
        if (OpenStateRules.AwaitDelegation(s, c, entry as FileEntry, facts) is { } wait)
            return wait;

        var open = new OpenRecord(
            new OpenId(c.Call.Op),
            c.Name,
            c.Plan.File,
            OwnershipRules.OwnerOfNew(c.Call.Caller, s.Self!),
            PosixCreation.FileMode(s.Self!, c.Name, c.Plan.Mode, facts),
            c.Plan,
            Fresh: !c.Overwrite,
            facts.Now + facts.Settings.OpenExpiry
        );
        return Decision.Accept(new OpenStored(c.StampAt(facts), open), new FileOpened(c.Directory, c.Call.Op, open));
    }

    /// <summary>What is against the name and the caller.</summary>
    private static Refusal? ValidateOpening(DirectoryState s, OpenFile c, DirectoryEntry? entry)
    {
        if (EosPath.CheckName(c.Name) is { } bad)
            return bad;
        if (entry is null && c.MustExist)
            return new Refusal(Errno.NoEntry, $"no such file '{c.Name}'");
        if (entry is ChildEntry)
            return new Refusal(Errno.IsADirectory, $"'{c.Name}' is a directory");
        if (entry is not null && !c.Overwrite)
            return new Refusal(Errno.Exists, $"'{c.Name}' exists");
        if (c.Plan.IsHeldOpen)
            return AccessRules.CheckHeldOpen(c.Call.Caller, s.Self!, (entry as FileEntry)?.File);
        var isNew = entry is null || RewriteRules.FillsOwn(s.Self!, c, entry);
        var judged = c.Plan.Continues || c.Plan.Updates is not null ? PosixRules.AsOpened(c.Call.Caller, entry) : entry;
        var denied = AccessRules.Check(c.Call.Caller, s.Self!, isNew ? Intent.Create : Intent.Update, judged);
        var takesOver = entry is not null && c.Plan.Headers?.ContainsKey(PosixRules.Key) == true;
        return denied ?? (takesOver ? AccessRules.Check(c.Call.Caller, s.Self!, Intent.Replace, entry) : null);
    }

    /// <summary>What is against bytes that replace this file, or begin a new one (null).</summary>
    private static Refusal? ValidateWriting(DirectoryState s, OpenFile c, FileEntry? replaced, Facts facts)
    {
        var caller = c.Call.Caller;
        if (IsOther(c.Plan, replaced))
            return new Refusal(Errno.Stale, $"'{c.Name}' is another file by now");
        if (replaced is not null && LockRules.Against(replaced.File, caller.Uid, caller.App, facts.Now) is { } locked)
            return locked;
        if (KeyRules.ValidateNew(s, c.Name, c.Plan) is { } taken)
            return taken;
        if (c.Plan.Size is { } size)
        {
            var attributes = AttributeRules.Effective(caller, s.Self!);
            if (SizeRules.Against(attributes, size) is { } wrong)
                return wrong;
        }
        if (c.Plan.Versions is not null && HandoverRules.AgainstVersions(s, c.Name) is { } error)
            return error;
        return c.Plan.Locations.IsEmpty ? new Refusal(Errno.NoSpace, "no filesystem for the file") : null;
    }

    /// <summary>Whether it was opened or renewed a short time ago.</summary>
    internal static bool IsInUse(OpenRecord open, Facts facts) =>
        open.Expires > facts.Now && SinceStored(open, facts) < SilentAfter;

    /// <summary>An upload that seems dead frees its quota. It may still go on, and then reserves it again.</summary>
    internal static IEnumerable<IEvent> ReleaseIdle(DirectoryState s, Stamp stamp, Facts facts) =>
        from open in s.Opens.Values
        where facts.Format >= Levels.OfEntryRoles && !open.IsIdle && open.Expires > facts.Now && !IsInUse(open, facts)
        orderby open.Name
        select new OpenRenewed(stamp, open.Id, open.Expires) { IsIdle = true };

    /// <summary>The time until the next open seems dead, at most <paramref name="max"/>.</summary>
    internal static TimeSpan TimeToNextIdle(DirectoryState s, Facts facts, TimeSpan max) =>
        facts.Format < Levels.OfEntryRoles
            ? max
            : s
                .Opens.Values.Where(open => !open.IsIdle && open.Expires > facts.Now)
                .Select(open =>
                    TimeSpan.FromSeconds(1 + Math.Max(0, (SilentAfter - SinceStored(open, facts)).TotalSeconds))
                )
                .Append(HasBookingsBelow(s, facts) ? RenewalsStoredEvery : max)
                .Append(max)
                .Min();

    internal static bool HasBookingsBelow(DirectoryState s, Facts facts) =>
        facts.Format >= Levels.OfEntryRoles && HasBookings(s.Totals.Below);

    /// <summary>A directory whose node has died sleeps on with its opens. A note about no file wakes it.</summary>
    internal static IEnumerable<Effect> WakeBookers(DirectoryState s, Facts facts, OpId op) =>
        HasBookingsBelow(s, facts)
            ? from row in s.Totals.Rows
            where HasBookings(row.Value.Totals)
            orderby row.Key.Value
            select new Effect.SendTotals(new NoteAccess(row.Key, op, "", default, TimeSpan.Zero))
            : [];

    private static bool HasBookings(TreeTotals tree) => tree.Usage.Any(owner => owner.Usage.BookedFiles > 0);

    private static TimeSpan SinceStored(OpenRecord open, Facts facts) =>
        facts.Settings.OpenExpiry - (open.Expires - facts.Now);

    internal static Decision Renew(DirectoryState s, RenewOpen c, Facts facts)
    {
        if (!s.Opens.TryGetValue(c.Open, out var open) || open.Expires <= facts.Now)
            return c.Refuse(Errno.Busy, "the open has ended");
        var file = (s.Entries.Find(open.Name) as FileEntry)?.File;
        if (AccessRules.CheckHeldOpen(c.Call.Caller, s.Self!, file) is { } refusal)
            return c.Refuse(refusal);
        var done = new Done(c.Directory, c.Call.Op);
        var life = facts.Settings.OpenExpiry;
        var since = SinceStored(open, facts);
        return since < RenewalsStoredEvery && since < life / 2
            ? Decision.Answer(done)
            : Decision.Accept(new OpenRenewed(new Stamp(c.Call.Op, 0, facts.Now), c.Open, facts.Now + life), done);
    }

    /// <summary>Accepted once, for the open that is current for its name; a repetition is told the same.</summary>
    public static Decision CommitFile(DirectoryState s, FstProtocol.CommitFile c, Facts facts)
    {
        if (s.Life is Life.Unborn or Life.Gone or Life.Sealed)
            return Refuse(c, new Refusal(Errno.NoEntry, "the directory was removed"));
        if (!s.Opens.TryGetValue(c.Open, out var open))
            return AnswerWithoutOpen(s, c);
        if (ValidateUpload(c, open, facts) is { } wrongUpload)
            return Refuse(c, wrongUpload);
        if (IsNameHeld(s, open))
            return Decision.Answer(new FstProtocol.CommitUnknown(c.Op));
        if (open.Plan.Converts is not null)
            return ConversionRules.Commit(s, c, open, facts);
        var entry = s.Entries.Find(open.Name);
        var locked = RetentionRules.ValidateCommit((entry as FileEntry)?.File, facts.ExpiryTime);
        if ((ValidateReplacing(s, c, open, entry) ?? locked) is { } refusal)
            return Refuse(c, refusal);

        var stamp = new Stamp(c.Op, 0, facts.Now);
        var answer = new FstProtocol.Committed(c.Op, c.File);
        if (open.Plan.Updates is not null)
            return CommitUpdate(s, c, open, (FileEntry)entry!, facts);

        var committed = new FileCommitted(stamp, c.Open, c.Size, c.Checksum, c.Locations, c.Modified);
        var (bucket, decision) = (open.Plan.Bucket, Decision.Accept(committed, answer));
        if (
            entry is not FileEntry replaced
            || (
                KeyHistory.NameToKeep(s, replaced, bucket) is not null
                && !RewriteRules.FillsEmptied(open.Plan, replaced.File)
            )
        )
            return KeyHistory.Keep(s, open.Name, decision, bucket);

        if (open.Plan.Versions is { } plan)
        {
            var leaves = HandoverRules.ToVersions(
                s,
                RewriteRules.AsVersion(replaced, open, facts),
                plan,
                c.Op,
                c.File,
                facts
            );
            decision = Decision.Accept(committed with { Leaves = leaves }, answer, HandoverRules.Order(s, leaves)) with
            {
                Until = leaves.Number,
            };
        }
        else
            decision = decision with { Effects = [.. DeletionRules.OrdersFor(c.Directory, replaced.File)] };
        return KeyHistory.Keep(s, open.Name, decision, bucket, keepsOld: false);
    }

    private static Decision CommitUpdate(
        DirectoryState s,
        FstProtocol.CommitFile c,
        OpenRecord open,
        FileEntry old,
        Facts facts
    )
    {
        var stamp = new Stamp(c.Op, 0, facts.Now);
        if ((open.Plan.Preserves is { } copy ? KeyHistory.Preserve(s, old, copy, stamp) : []) is not { } preserving)
            return Refuse(c, new Refusal(Errno.Busy, "the copy of the earlier version is gone"));

        var committed = new FileCommitted(stamp, c.Open, c.Size, c.Checksum, c.Locations, c.Modified)
        {
            Next = c.Next is { } next ? Continued(open, next, c.Locations, facts) : null,
        };
        var decision = new Decision(
            [.. preserving, committed],
            new FstProtocol.Committed(c.Op, c.File),
            [.. open.Plan.LeftBehind(c.Locations).Select(fs => DeletionRules.Order(fs, c.Directory, c.File))]
        );
        return open.Plan.Bucket is { } bucket
            ? KeyHistory.KeepUpdated(preserving.Aggregate(s, (state, e) => state.Apply(e)), old, decision, bucket)
            : decision;
    }

    /// <summary>The same client goes on changing what it has just written.</summary>
    private static OpenRecord Continued(OpenRecord open, OpenId next, ImmutableArray<FsId> locations, Facts facts) =>
        open with
        {
            Id = next,
            Plan = open.Plan with { Updates = open.Id, Locations = locations, Preserves = null },
            Expires = facts.Now + facts.Settings.OpenExpiry,
        };

    /// <summary>The open has ended: by this very commit, or without it.</summary>
    private static Decision AnswerWithoutOpen(DirectoryState s, FstProtocol.CommitFile c)
    {
        if (!WasCommitted(s, c))
            return Refuse(
                c,
                new Refusal(
                    Errno.Busy,
                    "this upload is not the current one: another one of the same name came later, or it was given "
                        + "up or took too long"
                )
            );
        var handover = s.Outbox.Values.FirstOrDefault(handover => handover.Successor == c.File);
        return Decision.Answer(new FstProtocol.Committed(c.Op, c.File)) with { Until = handover?.Number };
    }

    /// <summary>What is against the bytes that came: they are not what the open allowed.</summary>
    private static Refusal? ValidateUpload(FstProtocol.CommitFile c, OpenRecord open, Facts facts)
    {
        if (open.File != c.File)
            return new Refusal(Errno.Invalid, $"the open is for file {open.File}, not {c.File}");
        if (!IsEnough(c.Locations.ToHashSet(), open.Plan))
            return new Refusal(Errno.Invalid, "the replicas are not where they were planned");
        if (open.Expires <= facts.Now)
            return new Refusal(Errno.Busy, "the upload took too long");
        if (open.Plan.Size is { } promised && promised != c.Size)
            return new Refusal(Errno.Invalid, $"{promised} bytes were promised, {c.Size} came");
        if (c.Size > open.Plan.Limit)
            return new Refusal(Errno.QuotaExceeded, $"{c.Size} bytes, quota left {open.Plan.Limit}");
        return null;
    }

    /// <summary>
    /// All replicas of an upload. Of stripes, and of an update, the least will do: the others are made afterwards.
    /// </summary>
    private static bool IsEnough(HashSet<FsId> stored, OpenPlan plan) =>
        plan.Layout.IsCoded || plan.Updates is not null
            ? stored.IsSubsetOf(plan.Locations) && stored.Count >= LeastToUpdate(plan.Layout, plan.Locations.Length)
            : stored.SetEquals(plan.Locations);

    /// <summary>Two replicas if the file has them; one stripe more than it takes to read it.</summary>
    internal static int LeastToUpdate(LayoutId layout, int places) =>
        layout.IsCoded ? layout.Needed + 1 : Math.Min(2, places);

    /// <summary>A renaming may bring something under that name, or under that of its versions.</summary>
    private static bool IsNameHeld(DirectoryState s, OpenRecord open) =>
        s.Prepared.ContainsKey(open.Name)
        || (open.Plan.Versions is not null && s.Prepared.ContainsKey(HiddenNames.VersionsOf(open.Name)));

    /// <summary>What is against the file taking its name: much may have happened since the open.</summary>
    private static Refusal? ValidateReplacing(
        DirectoryState s,
        FstProtocol.CommitFile c,
        OpenRecord open,
        DirectoryEntry? entry
    )
    {
        if (entry is ChildEntry)
            return new Refusal(Errno.IsADirectory, $"'{open.Name}' has become a directory");
        if (entry is not null && open.Fresh)
            return new Refusal(Errno.Exists, $"'{open.Name}' exists");
        if (IsOther(open.Plan, entry))
            return new Refusal(Errno.Stale, $"'{open.Name}' is another file by now");
        if (
            (KeyRules.ValidateNew(s, open.Name, open.Plan) ?? SizeRules.Against(s.Self!.Attributes, c.Size)) is
            { } wrong
        )
            return wrong;
        return entry is not null && open.Plan.Versions is not null ? HandoverRules.AgainstVersions(s, open.Name) : null;
    }

    /// <summary>The filesystem gives the upload up.</summary>
    public static Decision AbandonOpen(DirectoryState s, FstProtocol.AbandonOpen c, Facts facts)
    {
        var noted = new FstProtocol.Noted(c.Op);
        return s.Opens.TryGetValue(c.Open, out var open) && open.File == c.File
            ? Decision.Accept(new OpensEnded(new Stamp(c.Op, 0, facts.Now), [c.Open]), noted)
            : Decision.Answer(noted);
    }

    /// <summary>Opens that are out of time, in a fixed order.</summary>
    public static ImmutableArray<OpenId> Expired(DirectoryState s, Instant now) =>
        [
            .. s
                .Opens.Values.Where(open => open.Expires <= now)
                .Select(open => open.Id)
                .OrderBy(id => id.Op.Client)
                .ThenBy(id => id.Op.Number),
        ];

    /// <summary>
    /// The upload is to replace one certain file, and that has the name no more; or to change bytes, and it has others.
    /// </summary>
    private static bool IsOther(OpenPlan plan, DirectoryEntry? entry)
    {
        var file = (entry as FileEntry)?.File;
        if (plan.Replaces is { } wanted && file?.Id != wanted)
            return true;
        return plan.Updates is { } updated
            && (file?.Open != updated || !file.Content.Locations.ToHashSet().SetEquals(plan.Locations));
    }

    /// <summary>By this very commit: its file stands, or stood and its bytes wait to be deleted.</summary>
    /// <remarks>Of an update that alone says nothing: the file was there before.</remarks>
    private static bool WasCommitted(DirectoryState s, FstProtocol.CommitFile c) =>
        s.Entries.FileOf(c.File)?.File.Open == c.Open || (!c.IsUpdate && HadFile(s, c));

    private static bool HadFile(DirectoryState s, FstProtocol.CommitFile c) =>
        s.Away.Contains(c.File)
        || s.Outbox.Values.Any(handover => handover.File.Id == c.File && !RewriteRules.IsUnfilled(handover.File))
        || s.Unlinked.Values.Any(files => files.Contains(c.File));

    private static Decision Refuse(FstProtocol.CommitFile c, Refusal refusal) =>
        Decision.Answer(new FstProtocol.CommitRefused(c.Op, refusal.Why, refusal.Text));
}
