using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Adds and removes the locations of a stored file as its replicas are copied and dropped.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ReplicaRules
{
    /// <summary>
    /// Adds a location to a file. Fails with ENOENT if the file was removed or modified, and with EBUSY while a
    /// deletion order for an earlier replica on that filesystem may still arrive.
    /// </summary>
    /// <remarks>
    /// A request sent before a drop may refer to deleted data. It changes nothing, and the reply carries the file's
    /// drop count. A filesystem with a pending deletion never receives that count.
    /// </remarks>
    public static Decision AttachReplica(DirectoryState s, FstProtocol.AttachReplica c, Facts facts)
    {
        if (Find(s, c.Name, c.Replica.File) is not { } entry || entry.File.Open != c.Replica.Open)
            return No(Errno.NoEntry, "the file no longer exists or was modified");
        var content = entry.File.Content;
        if (content.Size != c.Size || content.Checksum != c.Checksum)
            return No(Errno.Invalid, "the size or checksum of the replica does not match the file");
        if (FillRules.ValidateNoFill(entry.File) is { } filling)
            return No(filling.Why, filling.Text);
        if (DeletionRules.BlockingOrders(s, c.Replica.File, c.Fs) is [var order])
            return No(Errno.Busy, "an earlier replica on that filesystem is not deleted yet").And(order);

        var done = new FstProtocol.Committed(c.Op, c.Replica.File);
        var replaced = c.Replaces is { } lost && lost != c.Fs && content.Locations.Contains(lost) ? c.Replaces : null;
        var isPlace = content.Locations.Contains(c.Fs);
        if (isPlace && replaced is null)
            return Decision.Answer(done);
        // A late move to an existing location is harmless for a replica, but a stripe would overwrite another one.
        if (Validate(c.Condition, s, entry, facts) is { } unmet)
            return isPlace && !content.Layout.IsCoded ? Decision.Answer(done) : No(unmet.Why, unmet.Text);
        if (content.Layout.IsCoded && replaced is null && content.Locations.Length >= content.Layout.Stripes)
            return No(Errno.Exists, "the file has all its stripes already");
        if (c.Drops is { } heard && heard != content.Drops)
            return Decision.Answer(new FstProtocol.CommitUnknown(c.Op) { Drops = content.Drops });

        var attached = new ReplicaAttached(new Stamp(c.Op, 0, facts.Now), entry.Name, c.Replica.File, c.Fs, replaced);
        return replaced is { } gone
            ? Decision.Accept(attached, done, DeletionRules.Order(gone, c.Directory, c.Replica.File))
            : Decision.Accept(attached, done);

        Decision No(Errno why, string text) => Decision.Answer(new FstProtocol.CommitRefused(c.Op, why, text));
    }

    /// <summary>
    /// Replies to a filesystem that is about to overwrite a stray stripe. The stripe is recorded as dropped and
    /// deleted, which raises the file's drop count and so invalidates any attach request still in flight.
    /// </summary>
    internal static Decision FenceAttachments(DirectoryState s, FstProtocol.WhoOwns q, Facts facts)
    {
        var answer = DeletionRules.WhoOwns(s, q, facts.DeletionPause, facts.Now);
        if (
            answer.Reply is not FstProtocol.Owned { Verdicts: [FstProtocol.Ownership.Unknown] }
            || s.Entries.FileOf(q.Replicas[0].File) is not { } entry
        )
            return answer;

        var stamp = new Stamp(q.Asked, 0, facts.Now);
        return answer
            .And(new ReplicaDetached(stamp, entry.Name, entry.File.Id, q.Fs))
            .And(new ReplicasForgotten(stamp, q.Fs, [entry.File.Id]));
    }

    /// <summary>
    /// Sets a file's size and checksum to those of one replica, at an administrator's request. The other replicas then
    /// mismatch, and are repaired when that is detected.
    /// </summary>
    public static Decision CorrectFile(DirectoryState s, FstProtocol.CorrectFile c, Facts facts)
    {
        if (
            Find(s, c.Name, c.Replica.File) is not { } entry
            || entry.File.Open != c.Replica.Open
            || !entry.File.Content.Locations.Contains(c.Fs)
        )
            return Decision.Answer(
                new FstProtocol.CommitRefused(c.Op, Errno.NoEntry, "the file no longer exists or was modified")
            );
        var content = entry.File.Content;
        var done = new FstProtocol.Committed(c.Op, c.Replica.File);
        var size = c.Size ?? content.Size;
        var sum = c.Checksum ?? content.Checksum;
        return size == content.Size && sum == content.Checksum
            ? Decision.Answer(done)
            : Decision.Accept(
                new ContentCorrected(new Stamp(c.Op, 0, facts.Now), entry.Name, c.Replica.File, size, sum),
                done
            );
    }

    public static Decision DropReplica(DirectoryState s, DropReplica c, Facts facts)
    {
        if (!c.Call.Caller.IsRoot)
            return c.Refuse(Errno.NotPermitted, "only root can drop replicas");
        if (s.Entries.Find(c.Name) is not FileEntry entry)
            return c.Refuse(Errno.NoEntry, $"no such file '{c.Name}'");
        var locations = entry.File.Content.Locations;
        if (c.IsUnregistered && (locations.Contains(c.Fs) || s.Current.ContainsKey(c.Name)))
            return c.Refuse(
                Errno.TryAgain,
                $"'{c.Name}' is being written, or its replica on filesystem {c.Fs} is now registered"
            );
        if (!c.IsUnregistered && !locations.Contains(c.Fs))
            return c.Refuse(Errno.NoEntry, $"'{c.Name}' has no replica on filesystem {c.Fs}");
        if (c.Keeping is { } verified && !MatchesVerified(entry.File, verified))
            return c.Refuse(Errno.TryAgain, $"'{c.Name}' has changed since its replicas were verified");
        if ((FillRules.ValidateNoFill(entry.File) ?? Validate(c.Condition, s, entry, facts)) is { } unmet)
            return c.Refuse(unmet);
        return !c.IsUnregistered && ValidateRedundancy(entry.File, c.Name, c.Fs) is { } needed
            ? c.Refuse(needed)
            : Decision.Accept(
                new ReplicaDetached(c.StampAt(facts), c.Name, entry.File.Id, c.Fs),
                c.Done(),
                DeletionRules.Order(c.Fs, c.Directory, entry.File.Id)
            );
    }

    /// <summary>Changes the recorded layout of a file. The data and its checksum stay unchanged.</summary>
    public static Decision SetLayout(DirectoryState s, SetLayout c, Facts facts)
    {
        if (!c.Call.Caller.IsRoot)
            return c.Refuse(Errno.NotPermitted, "only root can change layouts");
        if (s.Entries.Find(c.Name) is not FileEntry { File.IsLink: false } entry || entry.File.Id != c.File)
            return c.Refuse(Errno.NoEntry, $"no such file '{c.Name}'");
        return entry.File.Content.Layout.IsCoded && !c.Layout.IsCoded
            ? c.Refuse(Errno.TryAgain, $"'{c.Name}' has been converted to stripes")
            : Decision.Accept(new LayoutChanged(c.StampAt(facts), c.Name, c.File, c.Layout), c.Done());
    }

    /// <summary>Returns EBUSY if the file has no spare replica or stripe, counting damaged ones too.</summary>
    internal static Refusal? ValidateRedundancy(FileRecord file, string name, FsId fs)
    {
        var count = file.Content.Locations.Length;
        if (file.Content.Layout is { IsCoded: true } coded && count <= coded.Needed)
            return new Refusal(Errno.Busy, $"'{name}' has {count} stripes and cannot be read with fewer");
        return count == 1 ? new Refusal(Errno.Busy, $"filesystem {fs} has the last replica of '{name}'") : null;
    }

    /// <summary>Checks that the locations are as expected and that no recent update depends on them.</summary>
    private static Refusal? Validate(PlaceCondition? condition, DirectoryState s, FileEntry entry, Facts facts)
    {
        if (condition is null)
            return null;
        if (!entry.File.Content.Locations.ToHashSet().SetEquals(condition.Places))
            return new Refusal(Errno.TryAgain, "the locations of the file have changed");
        if (WriterRules.FindOpen(s, entry.Name) is not { Plan.Updates: not null, IsIdle: false } update)
            return null;

        var began = update.Expires - facts.Settings.OpenExpiry;
        return facts.Now - began < condition.YieldFor ? new Refusal(Errno.Busy, "the file is being written") : null;
    }

    /// <remarks>A location that is still listed after an update has applied it, and so is still good.</remarks>
    private static bool MatchesVerified(FileRecord file, VerifiedReplicas verified) =>
        file.Id == verified.File
        && (
            file.Content.Generation == verified.Generation
                ? file.Open == verified.Open
                : file.Content.Generation > verified.Generation
        )
        && verified.Good.All(file.Content.Locations.Contains);

    /// <summary>Finds a file by name, or by id if it was renamed.</summary>
    private static FileEntry? Find(DirectoryState s, string name, FileId file) =>
        s.Entries.Find(name) is FileEntry entry && entry.File.Id == file ? entry : s.Entries.FileOf(file);
}
