using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Fst;

/// <summary>Which transfers may begin, and how an upload becomes a replica.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TransferRules
{
    /// <summary>
    /// Refused: EAGAIN while booting, ENODEV when the disk fails, EROFS and EACCES by configuration. Whether there is
    /// room the disk says.
    /// </summary>
    public static FilesystemStep Begin(FilesystemState s, Capability c, FilesystemFacts facts)
    {
        if (Refusal(s, c, facts) is { } refusal)
            return Refuse(s, c, refusal, facts);
        var id = new TransferId(s.Begun + 1);
        return FilesystemStep.To(
            s with
            {
                Begun = id.Value,
                Transfers = s.Transfers.Add(id, new Transfer(c, null) { Begun = facts.Now }),
            },
            new FilesystemEffect.Reply(new Begun(id))
        );
    }

    /// <summary>EROFS is final, so the head ends the open. Otherwise a drain would wait for that writer.</summary>
    private static FilesystemStep Refuse(FilesystemState s, Capability c, Refusal refusal, FilesystemFacts facts)
    {
        var reply = new FilesystemEffect.Reply(new NotBegun(refusal));
        if (refusal.Why != Errno.ReadOnly || !IsHeadOfWrite(c, facts) || Uses(s, new FstProtocol.Held(c.File, c.Open)))
            return FilesystemStep.To(s, reply);

        var (state, abandon) = Abandon(s, c, facts);
        return FilesystemStep.To(state, reply, abandon);
    }

    private static bool IsHeadOfWrite(Capability c, FilesystemFacts facts) =>
        c.Operation == CapabilityOperation.Write && c.Locations.FirstOrDefault() == facts.Identity.Id;

    /// <summary>
    /// Sends the commit. A transfer of an earlier life of the actor is not known: no commit was sent for it, so its
    /// bytes can go.
    /// </summary>
    public static FilesystemStep Finish(FilesystemState s, Finish x, FilesystemFacts facts)
    {
        if (!s.Transfers.TryGetValue(x.Transfer, out var transfer))
        {
            var unknown = new NotStored(
                x.Transfer,
                new Refusal(Errno.TryAgain, "the filesystem was started anew meanwhile")
            );
            return FilesystemStep.To(
                s,
                new FilesystemEffect.Discard(x.Record.File, x.Record.Open),
                new FilesystemEffect.Answer(x.Transfer, unknown)
            );
        }

        if (!transfer.Writes || transfer.Commit is not null)
            return FilesystemStep.To(
                s,
                new FilesystemEffect.Answer(
                    x.Transfer,
                    new NotStored(x.Transfer, new Refusal(Errno.Invalid, "no such upload is open"))
                )
            );
        var op = new OpId(facts.Session, s.Begun + 1);
        var commit = transfer.Restores
            ? Attachment(transfer.Capability, x, op, facts)
            : Commitment(transfer.Capability, x, op);
        return FilesystemStep.To(
            s with
            {
                Begun = s.Begun + 1,
                Transfers = s.Transfers.SetItem(x.Transfer, transfer with { Commit = commit }),
                Sent = s.Sent.Add(op, (x.Transfer, facts.Now, false)),
            },
            new FilesystemEffect.ToDirectory(commit)
        );
    }

    private static IForDirectory Commitment(Capability c, Finish x, OpId op) =>
        new FstProtocol.CommitFile(
            x.Record.Directory,
            op,
            x.Record.Open,
            x.Record.File,
            x.Record.Size,
            x.Record.Checksum,
            c.Locations.RemoveRange(x.Lost),
            x.Record.Modified
        )
        {
            IsUpdate = c.ChangesFile,
            Next = x.Next,
            Receipt = c.Receipt,
        };

    private static IForDirectory Attachment(Capability c, Finish x, OpId op, FilesystemFacts facts) =>
        new FstProtocol.AttachReplica(
            x.Record.Directory,
            op,
            new FstProtocol.Held(x.Record.File, x.Record.Open),
            facts.Identity.Id,
            x.Record.Size,
            x.Record.Checksum,
            c.Path[(c.Path.LastIndexOf('/') + 1)..],
            x.Replaces
        )
        {
            Condition = x.Condition,
            Drops = 0,
        };

    /// <summary>
    /// A transfer is over. The head of a write that left nothing tells the directory, once; the open expires anyway.
    /// </summary>
    public static FilesystemStep End(FilesystemState s, TransferId id, FilesystemFacts facts)
    {
        if (
            !s.Transfers.TryGetValue(id, out var transfer)
            || transfer.Commit is not null
            || transfer.Awaiting is not null
        )
            return FilesystemStep.To(s);
        var next = s with { Transfers = s.Transfers.Remove(id) };
        var c = transfer.Capability;
        if (!IsHeadOfWrite(c, facts))
            return FilesystemStep.To(next);
        var (state, abandon) = Abandon(next, c, facts);
        return FilesystemStep.To(state, abandon);
    }

    public static FilesystemStep OnCommitted(FilesystemState s, FstProtocol.Committed x) =>
        s.Sent.TryGetValue(x.Op, out var sent) && s.Transfers[sent.Transfer].Capability is var c
            ? FilesystemStep.To(
                s with
                {
                    Sent = s.Sent.Remove(x.Op),
                },
                new FilesystemEffect.Keep(sent.Transfer, c.File, c.Open)
            )
            : FilesystemStep.To(s);

    /// <summary>
    /// An attachment gets the file's count of drops only while it is unanswered: so long nothing deletes its bytes.
    /// </summary>
    internal static FilesystemStep OnUnknown(FilesystemState s, FstProtocol.CommitUnknown x, FilesystemFacts facts)
    {
        if (x.Drops is null || !s.Sent.TryGetValue(x.Op, out var sent))
            return FilesystemStep.To(s);
        var transfer = s.Transfers[sent.Transfer];
        if (transfer.Commit is not FstProtocol.AttachReplica earlier || earlier.Drops == x.Drops)
            return FilesystemStep.To(s);

        var attachment = earlier with { Drops = x.Drops };
        return FilesystemStep.To(
            s with
            {
                Transfers = s.Transfers.SetItem(sent.Transfer, transfer with { Commit = attachment }),
                Sent = s.Sent.SetItem(x.Op, sent with { At = facts.Now }),
            },
            new FilesystemEffect.ToDirectory(attachment)
        );
    }

    /// <summary>
    /// A repetition may be refused though the first try was accepted: the file may have gone on to another directory
    /// meanwhile.
    /// </summary>
    public static FilesystemStep OnRefused(FilesystemState s, FstProtocol.CommitRefused x, FilesystemFacts facts)
    {
        if (!s.Sent.TryGetValue(x.Op, out var sent))
            return FilesystemStep.To(s);
        var next = s with { Sent = s.Sent.Remove(x.Op) };
        var transfer = s.Transfers[sent.Transfer] with { Refused = new Refusal(x.Why, x.Text) };
        if (sent.Again)
            return HoldRules.Doubt(next, sent.Transfer, transfer, facts);
        var step = HoldRules.Drop(next, sent.Transfer, transfer);
        if (transfer.Restores)
            return step;
        var (state, abandon) = Abandon(step.State, transfer.Capability, facts);
        return FilesystemStep.To(state, [.. step.Effects, abandon]);
    }

    /// <summary>
    /// Nothing will come of the open: the directory need not keep it, nor room for it, until it expires.
    /// </summary>
    private static (FilesystemState State, FilesystemEffect Effect) Abandon(
        FilesystemState s,
        Capability c,
        FilesystemFacts facts
    )
    {
        var op = new OpId(facts.Session, s.Begun + 1);
        return (
            s with
            {
                Begun = s.Begun + 1,
            },
            new FilesystemEffect.ToDirectory(new FstProtocol.AbandonOpen(c.Directory, op, c.Open, c.File))
        );
    }

    /// <summary>
    /// The directory has the file, so it is stored, also if the disk would not rename: the bytes are readable where
    /// they are, and the sweep renames.
    /// </summary>
    public static FilesystemStep OnKept(FilesystemState s, Kept x, FsId fs)
    {
        var answer = new FilesystemEffect.Answer(x.Transfer, new Stored(x.Transfer));
        var gone = x.Refusal?.Why == Errno.NoEntry; // removed again before it was kept
        var transfer = s.Transfers.GetValueOrDefault(x.Transfer);
        var counted = transfer is not null && WasThere(transfer, fs);
        var next = s with
        {
            Transfers = s.Transfers.Remove(x.Transfer),
            Replicas = s.Replicas + (gone || counted ? 0u : 1u),
            Returns = transfer is null ? s.Returns : ReturnRules.OnKept(s.Returns, transfer.Capability),
        };
        return x.Refusal is { } refusal && !gone
            ? MountRules.Trouble(next, refusal, answer)
            : FilesystemStep.To(next, answer);
    }

    /// <summary>The replica was updated, or made again where it was.</summary>
    private static bool WasThere(Transfer transfer, FsId fs) =>
        transfer.Capability.Updates is not null || (transfer.Restores && transfer.Capability.Locations.Contains(fs));

    /// <summary>Sends again, under the same operation id, every commit that was not answered for a while.</summary>
    public static (FilesystemState State, ImmutableArray<FilesystemEffect> Effects) Repeat(
        FilesystemState s,
        FilesystemFacts facts
    )
    {
        var late = s.Sent.Where(sent => facts.Now - sent.Value.At >= facts.Settings.RetryInterval).ToArray();
        return (
            s with
            {
                Sent = s.Sent.SetItems(
                    late.Select(sent => KeyValuePair.Create(sent.Key, (sent.Value.Transfer, facts.Now, true)))
                ),
            },
            [.. late.Select(sent => new FilesystemEffect.ToDirectory(s.Transfers[sent.Value.Transfer].Commit!))]
        );
    }

    /// <summary>Whether a transfer of now writes these bytes.</summary>
    public static bool Uses(FilesystemState s, FstProtocol.Held held) =>
        s.Transfers.Values.Any(transfer =>
            transfer.Writes && transfer.Capability.File == held.File && transfer.Capability.Open == held.Open
        );

    private static bool IsUnacceptedRepair(Transfer transfer, FileId file, FsId fs) =>
        transfer is { Restores: true, Commit: not null } && transfer.Capability.File == file && WasThere(transfer, fs);

    private static Refusal? Refusal(FilesystemState s, Capability c, FilesystemFacts facts)
    {
        var fs = facts.Identity.Id;
        switch (s.Health.Boot)
        {
            case FstProtocol.BootStatus.Booted:
                break;
            case FstProtocol.BootStatus.Booting:
                return new Refusal(Errno.TryAgain, $"filesystem {fs} is booting");
            default:
                return new Refusal(Errno.NoDevice, $"filesystem {fs} does not serve: {s.Health.Text}");
        }

        if (c.Operation == CapabilityOperation.Read)
            return facts.StatusOf(s) > FstProtocol.ConfigStatus.Empty
                ? null
                : new Refusal(Errno.AccessDenied, $"filesystem {fs} is {facts.StatusOf(s)}");
        if (s.Memory.Drops.ContainsKey(c.File) || (c.MayReturn && s.Returns.Doubted.ContainsKey(c.File)))
            return new Refusal(Errno.Busy, $"filesystem {fs} has orders to delete file {c.File}");
        // the refusal of the earlier one would discard the bytes of both
        if (
            c.Operation == CapabilityOperation.Restore
            && s.Transfers.Values.Any(other => other.Restores && other.Capability.File == c.File)
        )
            return new Refusal(Errno.Busy, $"filesystem {fs} is making a copy of file {c.File}");
        // An update keeps the bytes that it changes. If their repair were then refused, nobody would delete them.
        if (c.Updates is not null && s.Transfers.Values.Any(other => IsUnacceptedRepair(other, c.File, fs)))
            return new Refusal(Errno.TryAgain, $"the repair of file {c.File} is not accepted yet");
        if (DiscardRules.Hinders(s, c))
            return new Refusal(Errno.Busy, $"filesystem {fs} is removing earlier bytes of file {c.File}");
        if (s.Health.Error == Errno.ReadOnly)
            return new Refusal(Errno.ReadOnly, $"filesystem {fs}: {s.Health.Text}");

        // A filesystem that takes no new files still updates the copies that it serves.
        var isUpdate = c is { Operation: CapabilityOperation.Write, Updates: not null };
        return facts.StatusOf(s) < (isUpdate ? FstProtocol.ConfigStatus.GroupDrain : FstProtocol.ConfigStatus.WriteOnce)
            ? new Refusal(Errno.ReadOnly, $"filesystem {fs} is {facts.StatusOf(s)}")
            : null;
    }
}
