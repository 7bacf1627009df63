using System.Buffers.Binary;
using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using System.Text;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Files that go from one directory to another and can't be refused there, safe under a crash after each step:
/// <code>
///   here:   entry --FileCommitted, FileRemoved, …--> outbox --HandoverEnded--> forgotten
///   there:                                     free --Adopt--> entry
/// </code>
/// <see cref="DirectoryProtocol.Adopt"/> is repeated until it is answered <see cref="Done"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class HandoverRules
{
    /// <summary>The max total length of the attributes of a file that shares its journal write with others.</summary>
    private const int MaxDeferredAttributes = 2048;

    // The source directory's side.

    /// <summary>Returns an error if the file cannot have a version directory, or null.</summary>
    public static Refusal? AgainstVersions(DirectoryState s, string name)
    {
        var versions = HiddenNames.VersionsOf(name);
        if (EosPath.CheckName(versions) is { } bad)
            return bad;
        return s.Entries.Find(versions) is FileEntry
            ? new Refusal(Errno.NotADirectory, $"cannot keep versions: '{versions}' is not a directory")
            : null;
    }

    /// <summary>Returns an error if a rename may not replace the file, or null.</summary>
    public static Refusal? AgainstDisplacing(DirectoryState s, FileEntry replaced, Displacement? plan)
    {
        if (HardLinkRules.ValidateRemoval(s, replaced) is { } shared)
            return shared;
        if (plan is { Versions: not null } && !replaced.File.IsLink)
            return AgainstVersions(s, replaced.Name);
        return plan is { Bin: { } bin } && bin.File != replaced.File.Id
            ? new Refusal(Errno.TryAgain, $"'{replaced.Name}' was replaced by another file")
            : null;
    }

    /// <summary>Plans the handover of a replaced file to its version directory, creating that if needed.</summary>
    public static Handover ToVersions(
        DirectoryState s,
        FileEntry replaced,
        VersionPlan plan,
        OpId op,
        FileId successor,
        Facts facts
    )
    {
        var versions = HiddenNames.VersionsOf(replaced.Name);
        var existing = s.Entries.Find(versions) as ChildEntry;
        return new Handover(
            s.Handed + 1,
            op,
            To: existing?.Id ?? plan.Directory,
            HiddenNames.VersionOf(replaced.File),
            PreservationRules.Leaving(s.Self!, replaced.File.Unshared()),
            plan.Keep,
            Begins: existing is null ? SeedOfVersions(s.Self!, versions, plan.Directory, facts) : null
        )
        {
            Successor = successor,
            Unlinked = s.UnlinkedOf(replaced.File.Id),
        };
    }

    private static DirectoryRecord SeedOfVersions(DirectoryRecord parent, string name, DirectoryId id, Facts facts) =>
        PosixCreation.Directory(
            parent,
            new(id, parent.Id, parent.Owner, parent.Mode, Times.At(facts.Now), AttributeRules.Inherited(parent, name)),
            null
        );

    /// <summary>
    /// Returns the handover and effects for a replaced entry. The handover is null if no file was replaced, or if the
    /// file is deleted or stays as an S3 version (<see cref="KeyHistory"/>).
    /// </summary>
    public static (Handover? Leaves, IEnumerable<Effect> Effects) Displaced(
        DirectoryState s,
        DirectoryEntry? old,
        Displacement? plan,
        OpId op,
        DirectoryEntry successor,
        Facts facts
    )
    {
        if (old is not FileEntry replaced || s.Self is not { } self)
            return (null, []);
        if (KeyHistory.NameToKeep(s, replaced, plan?.Bucket) is not null)
            return (null, []);
        var successorFile = successor is FileEntry { File.Id: var id } ? id : default;
        var leaves = PlanHandover(plan, s, replaced, op, successorFile, facts);
        return leaves is null ? (null, DeletionRules.OrdersFor(self.Id, replaced.File)) : (leaves, [Order(s, leaves)]);
    }

    /// <summary>Returns the handover to the versions or the recycle bin, or null to delete the file.</summary>
    private static Handover? PlanHandover(
        Displacement? plan,
        DirectoryState s,
        FileEntry replaced,
        OpId op,
        FileId successor,
        Facts facts
    )
    {
        if (plan?.Versions is { } versions && !replaced.File.IsLink && AgainstVersions(s, replaced.Name) is null)
            return ToVersions(s, replaced, versions, op, successor, facts);
        return ToBin(s, replaced, plan?.Bin, op, successor, facts);
    }

    /// <summary>Returns the handover of a replaced file to the bin, or null unless the plan is for it.</summary>
    internal static Handover? ToBin(
        DirectoryState s,
        FileEntry replaced,
        BinPlan? plan,
        OpId op,
        FileId successor,
        Facts facts
    ) =>
        plan is { To: { } to } && plan.File == replaced.File.Id && !replaced.File.IsHardLink
            ? CreateHandover(s, replaced with { File = replaced.File.Unshared() }, op, to, plan.Changes, facts) with
            {
                Successor = successor,
            }
            : null;

    /// <summary>Moves a file into the outbox. Runs in the source directory.</summary>
    public static Decision HandOverFile(DirectoryState s, HandOverFile c, Facts facts)
    {
        var entry = s.Entries.Find(c.Name);
        if (entry is null)
            return c.Refuse(Errno.NoEntry, $"no such file '{c.Name}'");
        if (entry is not FileEntry file)
            return c.Refuse(Errno.IsADirectory, $"'{c.Name}' is a directory");
        if (c.Authorize(s, facts, EntryAction.Delete, file) is { } denied)
            return c.Refuse(denied);
        if (file.File.Id != c.File)
            return c.Refuse(Errno.TryAgain, $"'{c.Name}' was replaced by another file");
        if (!ContentTags.Matches(c.OnlyTag, file.File))
            return c.Refuse(Errno.Stale, $"'{c.Name}' was modified");
        if (WriterRules.ValidateRemoving(s, c.Name, file.File, c.Unwritten) is { } written)
            return c.Refuse(written);
        if (HardLinkRules.ValidateRemoval(s, file) is { } shared)
            return c.Refuse(shared);
        if (file.File.IsHardLink) // The other links keep the data.
            return Decision.Accept(new FileRemoved(c.StampAt(facts), c.Name), c.Done());

        var leaves = CreateHandover(s, file, c.Call.Op, c.To, c.Changes, facts);
        var removed = new FileRemoved(c.StampAt(facts), c.Name) { Leaves = leaves };
        var isSmall = leaves.File.Attributes.Sum(one => one.Key.Length + one.Value.Length) <= MaxDeferredAttributes;
        var adopt = CreateAdopt(s, leaves) with { MayDefer = c.MayDefer && isSmall };
        var decision = Decision.Accept(removed, c.Done(), new Effect.SendCommand(adopt));
        return decision with { Until = leaves.Number };
    }

    private static Handover CreateHandover(
        DirectoryState s,
        FileEntry file,
        OpId op,
        Destination to,
        ImmutableSortedDictionary<string, string> changes,
        Facts facts
    )
    {
        var attributes = file
            .File.Attributes.RemoveRange([RecycleNames.PathKey, RecycleNames.TraceKey, RecycleNames.VersionKey])
            .RemoveRange(file.File.Attributes.Keys.Where(WriteLock.IsKey)) // A restore must not bring a lock back.
            .SetItems(changes);
        var leaving = PosixRules.Leaving(s.Self!, file.File.ChangedAt(facts.Now) with { Attributes = attributes });
        leaving = PreservationRules.Leaving(s.Self!, leaving);
        return new Handover(s.Handed + 1, op, to.Directory, to.Name, leaving, VersionRules.All, Begins: null)
        {
            Versions = to.Versions,
            Unlinked = s.UnlinkedOf(file.File.Id),
        };
    }

    // The target directory's side.

    /// <summary>Stores a file that was handed over. Runs in the target directory.</summary>
    public static Decision Adopt(DirectoryState s, Adopt c, Facts facts)
    {
        if (PreservationRules.AdoptLonger(s, c, facts) is { } superseding)
            return superseding;

        var existing = s.Entries.Find(c.Name);
        var becomesVersion = c.Versions is not null && existing is FileEntry && AgainstVersions(s, c.Name) is null;
        var leaves = becomesVersion
            ? ToVersions(s, (FileEntry)existing!, c.Versions!, c.Call.Op, c.File.Id, facts)
            : null;
        var name = existing is null || becomesVersion ? c.Name : AppendFileId(c.Name, c.File.Id);

        var file = new FileEntry(name, becomesVersion ? WithRightsOf(s, ((FileEntry)existing!).File, c.File) : c.File);
        var dropped = VersionsToDrop(s, file, c.Keep, facts);
        var orders = dropped
            .Select(version => version == name ? file : (FileEntry)s.Entries.Find(version)!)
            .SelectMany(version => DeletionRules.OrdersFor(c.Directory, version.File));
        var decision = Decision.Accept(
            new FileAdopted(c.StampAt(facts), name, file.File, dropped) { Leaves = leaves, Unlinked = c.Unlinked },
            c.Done() with
            {
                IsDeferred = c.MayDefer && leaves is null && dropped.IsEmpty,
            },
            leaves is null ? [.. orders] : [.. orders, Order(s, leaves)]
        );
        return decision with { Until = leaves?.Number };
    }

    /// <summary>Gives a restored version the permissions of the current file, unless that would publish it.</summary>
    private static FileRecord WithRightsOf(DirectoryState s, FileRecord current, FileRecord version) =>
        current.IsLink || (PrivateEntries.IsPrivate(s.Self!, version) && !PrivateEntries.IsPrivate(s.Self!, current))
            ? version
            : version with
            {
                Owner = current.Owner,
                Mode = current.Mode,
                SetIds = version.Owner == current.Owner ? version.SetIds & current.SetIds : 0,
                Attributes = version
                    .Attributes.Remove(PosixAcl.AccessKey)
                    .Remove(EntryAcl.OwnerKey)
                    .Remove(RecipientEntries.Key)
                    .SetItems(
                        current.Attributes.Where(rule =>
                            rule.Key
                                is EntryAcl.SysKey
                                    or EntryAcl.UserKey
                                    or EntryAcl.EvaluateKey
                                    or EntryAcl.OwnerKey
                                    or PosixAcl.AccessKey
                                    or PosixRules.Key
                                    or RecipientEntries.Key
                        )
                    ),
            };

    /// <summary>Selects the versions to purge. No permissions are checked, so only real versions qualify.</summary>
    private static ImmutableArray<string> VersionsToDrop(DirectoryState s, FileEntry newest, int keep, Facts facts)
    {
        if (keep == VersionRules.All || !facts.DeletionPause.Allows(DeletionKind.Expiry))
            return [];
        var versions = s
            .Entries.All.OfType<FileEntry>()
            .Where(one => EntryRoles.OfFile(EntryRole.VersionDirectory, one.Name, one.File) == EntryRole.FileVersion);
        return VersionRules.Superfluous(versions.Append(newest), keep, facts.Now);
    }

    /// <summary>Appends the file id to a name, truncating the name so that both fit.</summary>
    private static string AppendFileId(string name, FileId file)
    {
        while (Encoding.UTF8.GetByteCount(name) > EosPath.MaxName - 17)
            name = name[..^(char.IsLowSurrogate(name[^1]) ? 2 : 1)];
        return string.Create(CultureInfo.InvariantCulture, $"{name}.{file.Value:x16}");
    }

    // The outbox.

    /// <summary>Handles the target's reply to a handover. Runs in the source directory.</summary>
    public static Decision HandleReply(DirectoryState s, IReply reply, Facts facts)
    {
        if (s.Self is null || reply.Op.Client != ClientOf(s.Self.Id, ofBegin: false))
            return Decision.Nothing;
        if (!s.Outbox.TryGetValue(reply.Op.Number, out var handover))
            return Decision.Nothing;
        if (handover.File.IsHardLink ? reply is not Done : handover.To != reply.Directory)
            return Decision.Nothing;
        switch (reply)
        {
            case Done { IsDeferred: true }:
                return new Decision([], null, [new Effect.FileArrived(handover.Number)]);
            case Done or Gone:
                var stamp = new Stamp(reply.Op, 0, facts.Now);
                return Decision.Accept(
                    new HandoverEnded(stamp, handover.Number, Lost: reply is Gone),
                    reply: null,
                    new Effect.FileArrived(handover.Number)
                );
            case Unborn when handover.Begins is { } seed:
                var begin = new Begin(handover.To, CallOf(s, handover, ofBegin: true), seed);
                return new Decision([], null, [new Effect.SendCommand(begin), Order(s, handover)]);
            default:
                return Decision.Nothing; // The request is retried.
        }
    }

    /// <summary>Returns a handover's request, which is sent once it is stored and retried until answered.</summary>
    public static Effect Order(DirectoryState s, Handover handover)
    {
        var call = CallOf(s, handover, ofBegin: false);
        if (TapeNotices.IsNotice(handover))
            return new TapeNotice(call.Op, s.Self!, handover.Name, handover.File);
        if (!handover.ChangedLinks.IsEmpty)
            return new Effect.NotifyLinks(new(default, call), handover.ChangedLinks);
        if (handover.File.IsHardLink)
            return new Effect.SendToHome(
                new HardLinkProtocol.ForgetLink(default, call, handover.Name, handover.File.Id)
            );
        return new Effect.SendCommand(CreateAdopt(s, handover));
    }

    internal static Adopt CreateAdopt(DirectoryState s, Handover handover) =>
        new(handover.To, CallOf(s, handover, ofBegin: false), handover.Name, handover.File, handover.Keep)
        {
            Versions = handover.Versions,
            Unlinked = handover.Unlinked,
        };

    /// <summary>Repeats the handovers that their targets may have deferred, which makes those store them.</summary>
    internal static Decision Store(DirectoryState s) =>
        new([], null, [.. FileHandovers(s).Select(handover => Order(s, handover))]);

    /// <summary>Delays a reply about a file in the outbox until the target has stored it with its index rows.</summary>
    internal static Decision AwaitStored(DirectoryState s, FileId file, Decision answer) =>
        FileHandovers(s).FirstOrDefault(handover => handover.Op != default && handover.File.Id == file) is { } leaving
            ? answer.And(Order(s, leaving)) with
            {
                Until = leaving.Number,
            }
            : answer;

    /// <summary>Returns the outbox without its notices.</summary>
    private static IEnumerable<Handover> FileHandovers(DirectoryState s) =>
        s.Outbox.Values.Where(one => !one.File.IsHardLink && !TapeNotices.IsNotice(one));

    public static Decision Repeat(DirectoryState s) =>
        new([], null, [.. s.Outbox.Values.Select(handover => Order(s, handover)), .. MoveRules.Repeat(s)]);

    /// <summary>Returns the handover that must finish before the operation is answered, or null.</summary>
    public static ulong? AwaitedBy(DirectoryState s, OpId op) =>
        s.Outbox.IsEmpty ? null : s.Outbox.Values.FirstOrDefault(handover => handover.Op == op)?.Number;

    /// <summary>Builds the call for a handover. The outbox is a client that acknowledges all earlier ones.</summary>
    private static Call CallOf(DirectoryState s, Handover handover, bool ofBegin)
    {
        var oldest = s.Outbox.IsEmpty ? handover.Number : Math.Min(handover.Number, s.Outbox.First().Key);
        return new Call(new OpId(ClientOf(s.Self!.Id, ofBegin), handover.Number), oldest, Caller.Root);
    }

    private static Guid ClientOf(DirectoryId directory, bool ofBegin)
    {
        Span<byte> name = stackalloc byte[16];
        (ofBegin ? "eosbegin"u8 : "eosadopt"u8).CopyTo(name);
        BinaryPrimitives.WriteUInt64BigEndian(name[8..], directory.Value);
        return new Guid(name, bigEndian: true);
    }
}
