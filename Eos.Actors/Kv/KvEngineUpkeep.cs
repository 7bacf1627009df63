using Eos.Kernel;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Kv;

/// <summary>
/// Operations on the whole state: snapshots, verification, copies and statistics. Long steps run on a background
/// thread, and callbacks may run on any thread.
/// </summary>
public sealed partial class KvEngine
{
    private const string Rebuilding = "this member is rebuilding its state";

    private bool IsRebuilding => _applied < _rebuildsUntil;

    void IStateMachine.BeginRebuild(LogIndex until) => Post(() => _rebuildsUntil = until);

    public void Export(SnapshotInfo snapshot, ulong offset, int maxBytes, Action<SnapshotPiece> found) =>
        _export.Enqueue(() =>
            _snapshotErrors.Guard(() => _export.Read(snapshot, offset, maxBytes, _state.Writer, found))
        );

    public void Import(SnapshotChunk piece, Action<ulong, bool> kept) =>
        _worker.Run(() => _snapshotErrors.Guard(() => StoreChunk(piece, kept)));

    /// <summary>Recomputes the digest by reading every row of the file, and compares it with the stored one.</summary>
    public void Verify(Action<StateVerdict> found) =>
        AfterWriting(
            () =>
            {
                var verdict = RunLongRead(() => StateMaintenance.Verify(_file, _settings, () => _worker.IsClosing));
                found(verdict);
                if (verdict.Trouble is not null)
                    _scrub.Restart(); // The scrub reports the damage to the member.
            },
            e => found(new StateVerdict(Opened, "", 0, ErrorText.Of(e)))
        );

    /// <summary>
    /// Copies the state, with all entries applied so far, into a new or empty folder. <see cref="GroupRestore"/> can
    /// create a new group from it.
    /// </summary>
    /// <param name="done">Receives the log position of the copy, or an error.</param>
    public void Checkpoint(string folder, Action<SnapshotInfo?, string?> done) =>
        AfterWriting(
            () =>
                done(
                    RunLongRead(() => StateMaintenance.Copy(_file, folder, _settings, () => _worker.IsClosing)).Info(),
                    null
                ),
            e => done(null, ErrorText.Of(e))
        );

    /// <summary>Writes a checkpoint with a filtered configuration.</summary>
    internal void Extract(string folder, ConfigurationFilter filter, Action<SnapshotInfo?, string?> done)
    {
        AfterWriting(() => done(RunLongRead(Write).Info(), null), e => done(null, ErrorText.Of(e)));

        StateMark Write() =>
            StateExtract.Write(_file, folder, _origin.Cluster, filter, _settings, () => _worker.IsClosing);
    }

    /// <summary>Replaces the file with a compacted copy. Entries are applied and written meanwhile.</summary>
    /// <param name="done">Receives null or an error.</param>
    public void Compact(Action<string?> done) =>
        AfterWriting(() => PrepareCompaction(done), e => done(StateCompaction.Describe(_file, e)));

    public void Describe(Action<StateFigures> found) => Post(() => found(_state.Figures()));

    /// <summary>Enables page checksums once no node can downgrade to a release that would leave them stale.</summary>
    private void EnableChecksums()
    {
        if (_state.Checksums.IsEnabled || _machine.Format < Levels.VerifiedMetadata)
            return;
        try
        {
            _state.Checksums.Enable();
            _scrub.Restart();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The next round retries, and the state writer reports any disk error.
        }
    }

    private (StateFile, KvMachine, LogIndex) OpenState()
    {
        var state = StateFile.Open(_file, _origin, _settings, new StateFileEvents(OnDurable, Wake, _owner));
        return (state, new KvMachine(state), state.Sealed.Position.Index);
    }

    /// <summary>Lets the log be trimmed, unless a lagging member is fetching a snapshot.</summary>
    private void OnDurable(StateMark mark)
    {
        if (_export.IsHeld)
            return;
        _worker.Run(() =>
        {
            _export.DeleteIfIdle();
            _snapshotErrors.Expire();
        });
        _owner.Kept(mark.Info());
    }

    private void PrepareCompaction(Action<string?> done)
    {
        _scrub.Postpone();
        var compaction = StateCompaction.Prepare(_file, _settings, _state.Writer, () => _worker.IsClosing);
        _worker.Pause();
        Post(() => InstallCompaction(compaction, done));
    }

    private void InstallCompaction(StateCompaction compaction, Action<string?> done)
    {
        _state.Close();
        var error = compaction.Install();
        ReopenAndReplay();
        _worker.Resume(compaction.Dispose, () => done(error));
    }

    private void AfterWriting(Action errand, Action<Exception> failed) =>
        Post(() =>
        {
            if (IsRebuilding)
                failed(new IOException(Rebuilding));
            else
                _state.WhenWritten(() => _worker.Run(() => Attempt(errand, failed)));
        });

    private void Attempt(Action errand, Action<Exception> failed)
    {
        try
        {
            errand();
        }
        catch (Exception e) when (IsExpectedError(e))
        {
            failed(e);
            if (e is SqliteFailure { IsDamage: true } or StateRefused { IsDamage: true })
                _scrub.Restart(); // The scrub checks whether the state or only a copy is damaged.
        }
    }

    /// <summary>Checks whether a background task's exception is an expected error rather than a bug.</summary>
    private static bool IsExpectedError(Exception e) =>
        e is IOException or UnauthorizedAccessException or SqliteFailure or StateRefused or OperationCanceledException;

    private T RunLongRead<T>(Func<T> read)
    {
        var writer = _state.Writer;
        writer.TrackLongRead(begins: true);
        try
        {
            return read();
        }
        finally
        {
            writer.TrackLongRead(begins: false);
        }
    }

    /// <summary>Fails the member on a damaged file or a bug. Other snapshot errors lead to a new transfer.</summary>
    private void OnBackgroundError(Exception e)
    {
        if (e is SqliteFailure { IsDamage: true } damage)
            _owner.Failed(StateRefused.FromFailure(damage, _file));
        else if (e is StateRefused { IsDamage: true } || !IsExpectedError(e))
            _owner.Failed(e);
    }

    private void StoreChunk(SnapshotChunk piece, Action<ulong, bool> kept)
    {
        var snapshot = piece.Snapshot;
        if (snapshot.Position.Index <= _state.Sealed.Position.Index)
        {
            kept(0, false);
            return;
        }
        var here = 0ul;
        var built = false;
        try
        {
            here = _import.StoreChunk(piece);
            if (!_import.Build(piece, here))
                here = 0;
            built = here > 0 && here == snapshot.Size;
        }
        finally
        {
            if (!built)
                kept(here, false);
        }
        if (!built)
            return;
        _scrub.Cancel();
        _worker.Pause();
        Post(() => Install(snapshot, kept));
    }

    /// <summary>Replaces the state with the one built from a snapshot. The rename makes the switch atomic.</summary>
    private void Install(SnapshotInfo snapshot, Action<ulong, bool> kept)
    {
        var isNewer = snapshot.Position.Index > _applied;
        if (isNewer)
        {
            _state.Close();
            if (_state.IsLost && !TryRecover())
                return;
            StateDatabase.Replace(_file, _import.NewStatePath);
            _digests.Clear();
            (_state, _machine, _applied) = OpenState();
            _owner.Applied(_applied);
            EnableChecksums();
        }
        _import.Drop(snapshot);
        _worker.Resume();
        kept(snapshot.Size, isNewer);
    }
}
