using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>Writes at random offsets by handle, disconnects and resumes. No acknowledged write may be lost.</summary>
internal sealed class HandleClient : SimClient
{
    private readonly ModelWriter _writer;
    private readonly ModelFile? _replaces;
    private WriteHandle? _handle;
    private Guid _boot;

    /// <summary>The time at which the client last changed or resumed its draft.</summary>
    private Instant _changed;

    /// <summary>The file's number of commits when the client last read, committed or disconnected.</summary>
    private int _seen;

    /// <summary>Whether data loss is allowed: after an error, damage to the draft, or a reboot.</summary>
    private bool _mayLoseData;

    public HandleClient(OpenFilesRun simulation, Redirect redirect, string name)
        : base(simulation, redirect, name)
    {
        _replaces = simulation.Model.Files.GetValueOrDefault(Capability.Path);
        _writer = new ModelWriter(name) { File = Capability.Updates is null ? null : _replaces };
        _seen = _writer.File?.Writers.Count ?? 0;
        _boot = Node.Disk.Boot;
        simulation.Model.Expired += CheckIsNotWriting;
        simulation.World.Reopened += (capability, open) =>
        {
            if (capability == Text)
                simulation.Model.Expect(open, _writer);
        };
    }

    private bool IsAllOrNothing => Capability.Handle!.IsAllOrNothing;

    private bool HasItsFile => _writer.File is null || Simulation.Model.Has(_writer.File);

    private bool IsOvertaken => _writer.File?.Writers.Skip(_seen).Any(other => other != _writer) == true;

    public override async Task OpenAsync()
    {
        Simulation.Model.Expect(Capability.Open, _writer);
        (_handle, var refusal) = await Process.Handles.OpenAsync(Text, isAgain: false, default);
        CheckResult(
            $"opens {Capability.Path} at {Node.Id} {(Capability.Updates is null ? "anew" : "to update")}",
            refusal
        );
        IsOver = refusal is not null;
    }

    public override Task StepAsync()
    {
        if (Process.IsDead || _handle is null)
            return Simulation.Chances.Chance(0.7) ? ComeBackAsync() : EndAsync();
        return Simulation.Chances.Below(100) switch
        {
            < 50 => ChangeAsync(Simulation.SomeChange()),
            < 52 => GrowAbsurdlyAsync(),
            < 62 => ReadAsync(),
            < 77 => CommitAsync(closes: false),
            < 88 => CommitAsync(closes: true),
            < 90 => FlipDraftAsync(),
            _ => LeaveAsync(),
        };
    }

    public override async Task EndAsync()
    {
        if (!Process.IsDead && _handle is not null)
            await CommitAsync(closes: true);
        IsOver = true;
    }

    /// <summary>Asserts, after a fault-free period, that a disconnected client's writes are in its file.</summary>
    public void CheckIsKept()
    {
        var isGone = _handle is null || Process.IsDead;
        var hasLostName =
            _writer.File is null && Simulation.Model.Files.GetValueOrDefault(Capability.Path) != _replaces;
        _mayLoseData |= _boot != Node.Disk.Boot || (isGone && (!HasItsFile || IsOvertaken || hasLostName));
        Assert.False(
            isGone && !_mayLoseData && !IsAllOrNothing && _writer.Stored < _writer.Changes.Count,
            $"bytes that were answered to {this} are lost"
        );
    }

    /// <summary>Allows data loss if another file has held the name, since that file may have won.</summary>
    public void NoteNames() =>
        _mayLoseData |= _writer.File is null && Simulation.Model.Files.GetValueOrDefault(Capability.Path) != _replaces;

    /// <summary>Asserts that LRU spares a file with writes that were acknowledged before its job began.</summary>
    private void CheckIsNotWriting(ModelFile expired, FsId[] places, Instant jobBegun)
    {
        var isOpen = _writer.File == expired && _handle is not null && !IsOver && !Process.IsDead;
        var hasDraft = !IsAllOrNothing && _writer.Stored < _writer.Changes.Count && _writer.Result().Length > 0;
        var isKnown = places.Contains(Node.Id) && _changed < jobBegun;
        Assert.False(isOpen && hasDraft && isKnown, $"LRU removes the file that {this} is writing");
    }

    private async Task ChangeAsync(FileChange change)
    {
        // A commit triggered by another writer was accepted. Wait for it to end, to see if its response arrives.
        if (_handle!.Writer.IsChanged && _writer.Stored == _writer.Changes.Count)
            await _handle.ExpectAsync(0, 0, default);
        if (!_handle.Writer.IsChanged && _writer.Stored == _writer.Changes.Count)
            MarkDraftCommitted(); // Another writer may have had the draft committed.
        var stored = _writer.Stored;
        var refusal = await (
            change.Bytes is { } bytes
                ? _handle.WriteAsync(change.At, bytes, default)
                : _handle.SetLengthAsync(change.At, default)
        );
        CheckResult($"{change}", refusal);
        _changed = Simulation.World.Eos.Now;
        if (refusal is null && stored < _writer.Stored && _writer.Stored == _writer.Changes.Count)
            MarkDraftCommitted(); // The change waited for another writer's commit of the draft.
        if (refusal is null)
            _writer.Changes.Add(change);
        else
            await FailAsync(refusal);
    }

    private async Task GrowAbsurdlyAsync()
    {
        var refusal = await _handle!.SetLengthAsync(long.MaxValue - Simulation.Chances.Below(1000), default);
        Note("grows absurdly", refusal);
        var isTold = refusal?.Why == Errno.FileTooLarge || (refusal is not null && IsJustified(refusal));
        Assert.True(isTold, $"{this} is not told that no file is so large");
        await FailAsync(refusal!);
    }

    private async Task ReadAsync()
    {
        var expected = _writer.Result();
        var (bytes, refusal) = await ReadAsync(_handle!.ReadAsync, 0, expected.Length);
        Note("reads", refusal);
        if (refusal is null && HasItsFile && !IsOvertaken)
            Assert.True(expected.AsSpan().SequenceEqual(bytes), $"{this} reads other bytes than it has written");
    }

    private async Task CommitAsync(bool closes)
    {
        var refusal = await (closes ? _handle!.CloseAsync(default) : _handle!.SyncAsync(default));
        CheckResult(closes ? "closes" : "syncs", refusal);
        if (refusal is not null)
        {
            await FailAsync(refusal);
            return;
        }
        IsOver = closes;
        if (!closes && Capability.Updates is null && (IsAllOrNothing || _writer.Changes.Count == 0))
            return;
        Assert.True(
            _writer.File is not null && _writer.Stored == _writer.Changes.Count,
            $"{this} is told of a commit that is none"
        );
        MarkDraftCommitted();
    }

    /// <summary>Asserts that a failure is permanent: later calls on the handle return the same error.</summary>
    private async Task FailAsync(TransferRefusal refusal)
    {
        if (Process.IsDead)
            return; // The client never received the error.
        _mayLoseData = IsOver = true;
        Assert.Equal(refusal, await _handle!.WriteAsync(0, new byte[1], default));
        Assert.Equal(refusal, await _handle.CloseAsync(default));
    }

    private Task FlipDraftAsync()
    {
        if (Simulation.Damages && Node.Disk.Flip($"{SimDisk.Root}/.eosdrafts/{Draft.NameOf(Capability.Open)}"))
        {
            _mayLoseData = Simulation.HasDamagedDraft = true;
            Note("has a byte of its draft flipped", null);
        }
        return Task.CompletedTask;
    }

    private async Task LeaveAsync()
    {
        Note("vanishes", null);
        await Process.Handles.DisconnectAsync(_handle!);
        _handle = null;
    }

    private async Task ComeBackAsync()
    {
        if (Node.Process.IsDead)
            return;
        Process = Node.Process;
        (_handle, var refusal) = await Process.Handles.OpenAsync(Text, isAgain: true, default);
        Note("comes back", refusal);
        _changed = Simulation.World.Eos.Now;
        IsOver = refusal is { Why: not Errno.TryAgain };
        if (_handle is null)
            return;
        Assert.True(_boot == Node.Disk.Boot, $"{this} goes on with a draft that a power cut may have torn");
        if (_handle.Writer.IsChanged)
            return;
        Assert.True(_writer.Stored == _writer.Changes.Count, $"{this} goes on without bytes that it was answered");
        MarkDraftCommitted();
    }

    /// <summary>Records that the server's draft is empty, because all changes are committed.</summary>
    private void MarkDraftCommitted()
    {
        if (_writer.Known < _writer.Stored)
            _seen = _writer.File!.Writers.LastIndexOf(_writer);
        _writer.Known = _writer.Stored;
    }

    /// <summary>Checks whether an error is justified, as by overwriting another handle's damaged draft.</summary>
    private bool IsJustified(TransferRefusal refusal) =>
        !Simulation.IsFaultFree
        || !HasItsFile
        || _mayLoseData
        || (Simulation.HasDamagedDraft && refusal.Text.EndsWith("damaged on disk", StringComparison.Ordinal))
        || AwaitsDelayedRepair(refusal);

    /// <summary>The simulation may delay a repair's commit for longer than its servers retry an update.</summary>
    private bool AwaitsDelayedRepair(TransferRefusal refusal) =>
        refusal.Why == Errno.TryAgain
        && Simulation.World.DelayedAttachments.Any(file =>
            refusal.Text.Contains($"the repair of file {file} ", StringComparison.Ordinal)
        );

    private void CheckResult(string deed, TransferRefusal? refusal)
    {
        Note(deed, refusal);
        Assert.True(refusal is null || IsJustified(refusal), $"{this} is refused though nothing fails");
    }
}
