using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Scheduling;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Decides on requests to open a file for writing, and to renew, commit or abandon the open.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class OpenRules
{
    /// <summary>The min interval between stored renewals. Data servers renew an open every 10 s.</summary>
    private static readonly TimeSpan StoredRenewalInterval = TimeSpan.FromSeconds(8);

    /// <summary>The time without a stored renewal after which the client is presumed to be gone.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(32);

    public static Decision OpenFile(DirectoryState s, OpenFile c, Facts facts)
    {
        if (RepeatedCommitRules.WasUploaded(s, c.Resends))
            return c.Refuse(Gateway.GatewayProtocol.OpenWrite.ResentError);

        var entry = s.Entries.Find(c.Name);
        c = KeyRules.Restrict(s, c, entry, facts);
        c = c with
        {
            Plan = RewriteRules.CheckSettings(
                s.Self!,
                c.Call.Caller,
                RewriteRules.Adapt(ImportRules.Restrict(s.Self!, c.Call.Caller, c.Plan), entry),
                entry
            ),
        };
        if (ValidateOpening(s, c, entry, facts) is { } refusal)
            return c.Refuse(refusal);
        if (entry is FileEntry { File.IsLink: true } link)
            return Decision.Answer(LinkMet.Of(c, link.File));
        if (
            (ValidateWriting(s, c, entry as FileEntry) ?? ImportRules.Validate(s, c, entry as FileEntry, facts)) is
            { } error
        )
            return c.Refuse(error);
        if (c.Plan.Updates is not null && FillRules.ValidateOpen(s, c.Plan, ((FileEntry)entry!).File) is { } unfit)
            return c.Refuse(unfit) with
            {
                Effects = c.Plan.Fill is { } fill ? DeletionRules.BlockingOrders(s, c.Plan.File, fill.Target) : [],
            };
        if (OpenStateRules.AwaitDelegation(c, entry as FileEntry, facts) is { } wait)
            return wait;

        c = c with { Plan = SaveRules.PlanUpload(s, c, entry as FileEntry, facts) };
        c = c with { Plan = PrivateMarks.PlanUpload(s, c, entry as FileEntry, facts) };
        c = c with { Plan = RecipientEntries.PlanUpload(s.Self!, c, isNew: entry is null) };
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
        if (!c.IsConcurrent)
            return Grant(c, open, facts);

        var resent = ConcurrentUploads.EndResent(s, c, facts);
        var rest = resent is null ? s : s.Apply(resent);
        open = ConcurrentUploads.Rank(rest, open, facts, stored => ValidateOpening(s, c, stored, facts) is null);
        var decision = Grant(c, open, facts);
        return resent is null ? decision : decision with { Events = decision.Events.Insert(0, resent) };
    }

    private static Decision Grant(OpenFile c, OpenRecord open, Facts facts) =>
        Decision.Accept(new OpenStored(c.StampAt(facts), open), new FileOpened(c.Directory, c.Call.Op, open));

    /// <summary>Checks the name, any existing entry and the caller's permissions.</summary>
    private static Refusal? ValidateOpening(DirectoryState s, OpenFile c, DirectoryEntry? entry, Facts facts)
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
            return c.Authorize(s, facts, EntryAction.WriteOpenFile, entry);
        var isNew = entry is null || RewriteRules.FillsOwnEmptyFile(s, c, entry, facts);
        var judged = c.Plan.Continues || c.Plan.Updates is not null ? PosixRules.AsOpened(c.Call.Caller, entry) : entry;
        var denied = c.Authorize(s, facts, isNew ? EntryAction.Create : EntryAction.Write, judged);
        var takesOver = entry is not null && c.Plan.Headers?.ContainsKey(PosixRules.Key) == true;
        return denied ?? (takesOver ? c.Authorize(s, facts, EntryAction.Replace, entry) : null);
    }

    /// <summary>Checks whether new data may be written. <c>replaced</c> is null for a new file.</summary>
    private static Refusal? ValidateWriting(DirectoryState s, OpenFile c, FileEntry? replaced)
    {
        var wasUpdated = replaced is not null && !ContentTags.Matches(c.ReplacedTag, replaced.File);
        var reusesId = !c.Plan.IsInline && RewriteRules.ReusesId(c.Plan, replaced);
        if (IsUnexpectedFile(c.Plan, replaced) || wasUpdated || reusesId)
            return new Refusal(Errno.Stale, $"'{c.Name}' was replaced or modified");
        if (KeyRules.ValidateNew(s, c.Name, c.Plan) is { } taken)
            return taken;
        if (c.Plan.Size is { } size)
        {
            var attributes = AttributeRules.Effective(c.Call.Caller, s.Self!);
            if (SizeRules.Validate(attributes, c.Name, size) is { } wrong)
                return wrong;
        }
        if (c.Plan.Versions is not null && HandoverRules.AgainstVersions(s, c.Name) is { } error)
            return error;
        return c.Plan.Locations.IsEmpty ? new Refusal(Errno.NoSpace, "no filesystem is available for the file") : null;
    }

    /// <summary>Checks whether an open was granted or renewed recently.</summary>
    internal static bool IsInUse(OpenRecord open, Facts facts) =>
        !open.IsIdle && open.Expires > facts.Now && SinceStored(open, facts) < IdleTimeout;

    /// <summary>Marks stalled uploads as idle, which frees their quota until they are renewed.</summary>
    internal static IEnumerable<IEvent> ReleaseIdle(DirectoryState s, Stamp stamp, Facts facts) =>
        from open in s.Opens.Values
        where !open.IsIdle && open.Expires > facts.Now && !IsInUse(open, facts)
        orderby open.Name
        select new OpenRenewed(stamp, open.Id, open.Expires) { IsIdle = true };

    /// <summary>Returns the time until the next open becomes idle, at most <paramref name="max"/>.</summary>
    internal static TimeSpan TimeToNextIdle(DirectoryState s, Facts facts, TimeSpan max) =>
        s
            .Opens.Values.Where(open => !open.IsIdle && open.Expires > facts.Now)
            .Select(open =>
                TimeSpan.FromSeconds(1 + Math.Max(0, (IdleTimeout - SinceStored(open, facts)).TotalSeconds))
            )
            .Append(HasBookingsBelow(s) ? StoredRenewalInterval : max)
            .Append(max)
            .Min();

    internal static bool HasBookingsBelow(DirectoryState s) => HasBookings(s.Totals.Below);

    /// <summary>Activates sub-directories with quota bookings, whose opens would outlive a node failure.</summary>
    internal static IEnumerable<Effect> ActivateChildrenWithBookings(DirectoryState s, OpId op) =>
        HasBookingsBelow(s)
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
            return c.Refuse(Errno.Busy, "the open has expired or was closed");
        if (c.Authorize(s, facts, EntryAction.KeepOpen, s.Entries.Find(open.Name)) is { } refusal)
            return c.Refuse(refusal);
        var done = new Done(c.Directory, c.Call.Op);
        var life = facts.Settings.OpenExpiry;
        var since = SinceStored(open, facts);
        return !open.IsIdle && since < StoredRenewalInterval && since < life / 2
            ? Decision.Answer(done)
            : Decision.Accept(new OpenRenewed(new Stamp(c.Call.Op, 0, facts.Now), c.Open, facts.Now + life), done);
    }

    /// <summary>Commits an upload unless its open has ended. Safe to retry.</summary>
    public static Decision CommitFile(DirectoryState s, FstProtocol.CommitFile c, Facts facts)
    {
        if (s.Life is Life.Unborn or Life.Gone or Life.Sealed)
            return Refuse(c, new Refusal(Errno.NoEntry, "the directory was removed"));
        if (!s.Opens.TryGetValue(c.Open, out var open))
            return RepeatedCommitRules.Reply(s, c);
        if (ValidateUpload(c, open, facts) is { } wrongUpload)
            return Refuse(c, wrongUpload);
        if (IsNameHeld(s, open))
            return Decision.Answer(new FstProtocol.CommitUnknown(c.Op));
        if (open.Plan.Converts is not null)
            return ConversionRules.Commit(s, c, open, facts);
        var entry = s.Entries.Find(open.Name);
        // An object lock may have been set since the open.
        var replacing = new AccessRequest(Identity.Caller.Root, EntryAction.Discard, s.Self, entry)
        {
            ExpiryTime = facts.ExpiryTime,
        };
        if ((ValidateReplacing(s, c, open, entry) ?? Authorization.Authorize(replacing).Denial) is { } refusal)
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

        var old = RewriteRules.AsVersion(replaced, open);
        var leaves = open.Plan.Versions is { } plan
            ? HandoverRules.ToVersions(s, old, plan, c.Op, c.File, facts)
            : HandoverRules.ToBin(s, old, open.Plan.Bin, c.Op, c.File, facts);
        if (leaves is not null)
        {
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
        var (copies, error) = FillRules.Commit(s, open.Plan, old.File, c);
        if (error is not null)
            return Refuse(c, error);

        var stamp = new Stamp(c.Op, 0, facts.Now);
        if ((open.Plan.Preserves is { } copy ? KeyHistory.Preserve(s, old, copy, stamp) : []) is not { } preserving)
            return Refuse(c, new Refusal(Errno.Busy, "the copy of the previous version no longer exists"));

        var committed = new FileCommitted(stamp, c.Open, c.Size, c.Checksum, copies.Locations, c.Modified)
        {
            Fills = copies.Fills,
            Next = c.Next is { } next ? FollowUpRules.Create(open, next, copies.Locations, facts) : null,
            Unwritten = c.Unwritten,
        };
        var decision = new Decision(
            [.. preserving, committed],
            new FstProtocol.Committed(c.Op, c.File) { HasNext = c.Next is not null },
            FillRules.DeletionOrders(c.Directory, old.File, copies)
        );
        return open.Plan.Bucket is { } bucket
            ? KeyHistory.KeepUpdated(preserving.Aggregate(s, (state, e) => state.Apply(e)), old, decision, bucket)
            : decision;
    }

    /// <summary>Checks the uploaded data against what the open allows.</summary>
    private static Refusal? ValidateUpload(FstProtocol.CommitFile c, OpenRecord open, Facts facts)
    {
        if (open.File != c.File)
            return new Refusal(Errno.Invalid, $"the open is for file {open.File}, not {c.File}");
        if (open.Plan.Updates is null && !HasEnoughCopies(c.Locations.ToHashSet(), open.Plan))
            return new Refusal(Errno.Invalid, "the replicas are not on the planned filesystems");
        if (open.Expires <= facts.Now)
            return new Refusal(Errno.Busy, "the upload took too long");
        if (open.Plan.Size is { } promised && promised != c.Size)
            return new Refusal(Errno.Invalid, $"{promised} bytes were announced, but {c.Size} were received");
        if (c.Size > open.Plan.Limit)
            return new Refusal(
                Errno.QuotaExceeded,
                $"the upload has {c.Size} bytes, but the remaining quota is {open.Plan.Limit}"
            );
        return null;
    }

    /// <summary>
    /// Checks for all replicas of a new file, or the min stripes, whose missing ones are created later.
    /// </summary>
    private static bool HasEnoughCopies(HashSet<FsId> stored, OpenPlan plan) =>
        plan.Layout.IsCoded
            ? stored.IsSubsetOf(plan.Locations)
                && stored.Count >= FillPolicy.MinCopies(plan.Layout, plan.Locations.Length)
            : stored.SetEquals(plan.Locations);

    /// <summary>Checks whether a pending move has reserved the file's name or its version directory.</summary>
    private static bool IsNameHeld(DirectoryState s, OpenRecord open) =>
        s.Prepared.ContainsKey(open.Name)
        || (open.Plan.Versions is not null && s.Prepared.ContainsKey(HiddenNames.VersionsOf(open.Name)));

    /// <summary>Rechecks at commit that the file may take its name, as the directory may have changed.</summary>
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
        if (IsUnexpectedFile(open.Plan, entry))
            return new Refusal(Errno.Stale, $"'{open.Name}' was replaced or modified");
        if (
            (
                KeyRules.ValidateNew(s, open.Name, open.Plan)
                ?? SizeRules.Validate(s.Self!.Attributes, open.Name, c.Size)
            ) is
            { } wrong
        )
            return wrong;
        return entry is not null && open.Plan.Versions is not null ? HandoverRules.AgainstVersions(s, open.Name) : null;
    }

    /// <summary>Ends an open whose upload the filesystem has abandoned.</summary>
    public static Decision AbandonOpen(DirectoryState s, FstProtocol.AbandonOpen c, Facts facts)
    {
        var noted = new FstProtocol.Noted(c.Op);
        return s.Opens.TryGetValue(c.Open, out var open) && open.File == c.File
            ? Decision.Accept(new OpensEnded(new Stamp(c.Op, 0, facts.Now), [c.Open]), noted)
            : Decision.Answer(noted);
    }

    /// <summary>Returns the expired opens in a deterministic order.</summary>
    public static ImmutableArray<OpenId> Expired(DirectoryState s, Instant now) =>
        [
            .. s
                .Opens.Values.Where(open => open.Expires <= now)
                .Select(open => open.Id)
                .OrderBy(id => id.Op.Client)
                .ThenBy(id => id.Op.Number),
        ];

    /// <summary>Checks whether the entry differs from the file or contents that the plan expects.</summary>
    private static bool IsUnexpectedFile(OpenPlan plan, DirectoryEntry? entry)
    {
        var file = (entry as FileEntry)?.File;
        if (plan.Replaces is { } wanted && file?.Id != wanted)
            return true;
        return plan.Updates is { } updated
            && (file?.Open != updated || !file.Content.Locations.ToHashSet().SetEquals(plan.Locations));
    }

    private static Decision Refuse(FstProtocol.CommitFile c, Refusal refusal) =>
        Decision.Answer(new FstProtocol.CommitRefused(c.Op, refusal.Why, refusal.Text));
}
