using System.ComponentModel;
using Eos.Kernel;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Kv;

/// <summary>
/// Creates a single-member Raft group from a checkpoint, or from a member of a group that has permanently lost its
/// quorum. It works on copies and moves the folder into place when complete. The new group has another id, so no old
/// member can join it or vote in it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GroupRestore
{
    /// <summary>
    /// The jump in log index after the restored state. The old group cannot have reached it, so all new fencing tokens
    /// are greater than any it issued.
    /// </summary>
    public const ulong Gap = 1_000_000_000_000;

    private const string State = "state.db",
        Log = "log.db";
    private static readonly string[] Files = [State, State + "-wal", Log, Log + "-wal"];

    /// <param name="From">The folder with a checkpoint, or with the state and log of a stopped member.</param>
    /// <param name="Folder">The new member's folder, which must be missing or empty.</param>
    /// <param name="Cluster">The new group's id.</param>
    public sealed record Order(string From, string Folder, string Cluster, MemberId Member);

    /// <param name="Cluster">The id of the source group.</param>
    /// <param name="Members">The source group's members.</param>
    /// <param name="At">The last log entry included.</param>
    /// <param name="Digest">The digest of the state.</param>
    public sealed record Restored(string Cluster, Membership Members, LogPosition At, string Digest, long Rows);

    /// <exception cref="EosException">The restore failed, leaving no files and the source unchanged.</exception>
    public static async Task<Restored> RunAsync(Order order, StateSettings state, RaftLogSettings log)
    {
        if (!File.Exists(Path.Combine(order.From, State)))
            throw new EosException(
                Errno.NoEntry,
                $"{order.From} does not contain {State}: name the folder that quarkdb-checkpoint wrote, or a member's folder (qdb/<group> in its data folder)"
            );
        if (Directory.Exists(order.Folder) && Directory.EnumerateFileSystemEntries(order.Folder).Any())
            throw new EosException(
                Errno.Exists,
                $"{order.Folder} already holds a member of a group: restore into another data folder, or move this one away"
            );
        var copy = order.Folder.TrimEnd(Path.DirectorySeparatorChar) + ".restoring";
        try
        {
            Copy(order.From, copy);
            var restored = await CreateGroupAsync(order, copy, state, log).ConfigureAwait(false);
            if (Directory.Exists(order.Folder))
                Directory.Delete(order.Folder);
            MoveIntoPlace(copy, order.Folder);
            return restored;
        }
        catch (StateRefused e)
        {
            throw new EosException(
                ToErrno(e.InnerException),
                $"{Path.Combine(order.From, State)} {What(e.What)}: restore from another copy"
            );
        }
        catch (RaftLogRefused e)
        {
            throw new EosException(
                ToErrno(e.InnerException),
                $"{Path.Combine(order.From, Log)} {What(e.What)}: restore from another copy, or without the log, from {State} alone, which may lack the last acknowledged writes"
            );
        }
        catch (Exception e) when (e is SqliteFailure or IOException or UnauthorizedAccessException)
        {
            throw new EosException(ToErrno(e), $"{order.Folder} can't be written: {ErrorText.Of(e)}");
        }
        finally
        {
            if (Directory.Exists(copy))
                Directory.Delete(copy, recursive: true);
        }

        string What(string ofTheCopy) => ofTheCopy.Replace(copy, order.From, StringComparison.Ordinal);
    }

    /// <summary>Moves the folder into place durably, or moves it back on error.</summary>
    private static void MoveIntoPlace(string copy, string folder)
    {
        Directory.Move(copy, folder);
        try
        {
            StableStorage.FlushFolder(Path.GetDirectoryName(Path.GetFullPath(folder))!);
        }
        catch (IOException)
        {
            Directory.Move(folder, copy);
            throw;
        }
    }

    private static Errno ToErrno(Exception? cause) =>
        cause is SqliteFailure { IsFull: true } or IOException { HResult: (int)Errno.NoSpace }
            ? Errno.NoSpace
            : Errno.InputOutput;

    private static void Copy(string from, string to)
    {
        if (Directory.Exists(to))
            Directory.Delete(to, recursive: true); // Left by an interrupted restore.
        StableStorage.CreateFolder(to);
        foreach (var file in Files.Where(f => File.Exists(Path.Combine(from, f))))
            File.Copy(Path.Combine(from, file), Path.Combine(to, file));
    }

    private static async Task<Restored> CreateGroupAsync(
        Order order,
        string folder,
        StateSettings settings,
        RaftLogSettings logSettings
    )
    {
        var state = Path.Combine(folder, State);
        var log = Path.Combine(folder, Log);
        var former = StateDatabase.OwnerOf(state, settings);
        if (former == order.Cluster)
            throw new EosException(
                Errno.Invalid,
                $"{order.From} belongs to group {former}: the new group needs another id, so that no member of the old one joins it; set eos.qdb.cluster"
            );
        if (File.Exists(log))
            await OfflineReplay.RunAsync(state, log, former, settings, logSettings).ConfigureAwait(false);
        var mark = VerifyState(state, settings);
        if (mark.Position == LogPosition.Start)
            throw new EosException(
                Errno.NoData,
                $"{order.From} holds an empty state: its member had not received any data yet; restore from another copy"
            );
        foreach (var file in Files.Skip(2))
            File.Delete(Path.Combine(folder, file));
        var founded = mark with
        {
            Position = mark.Position with { Index = mark.Position.Index + Gap },
            Membership = Membership.FromVoters([order.Member]),
        };
        StateDatabase.ChangeCluster(state, order.Cluster, founded, settings);
        await BeginLogAsync(log, new RaftLogIdentity(order.Cluster, order.Member), founded, logSettings)
            .ConfigureAwait(false);
        // Copying and closing files does not report disk errors, so read the state back from disk and verify it.
        StableStorage.Forget(state);
        VerifyState(state, settings);
        StableStorage.FlushFolder(folder);
        return new Restored(
            former,
            mark.Membership,
            mark.Position,
            mark.Machine.Digest.ToString(),
            mark.Machine.Digest.Rows
        );
    }

    /// <summary>Verifies all rows of a state file and returns its log position and digest.</summary>
    private static StateMark VerifyState(string file, StateSettings settings)
    {
        using var db = StateDatabase.OpenAlone(file, settings, settings.PageCacheBytes);
        var mark = StateMark.Load(db);
        return StateMaintenance.FindDamage(db, mark, () => false) is { } trouble
            ? throw StateRefused.Damaged(file, trouble)
            : mark;
    }

    private static async Task BeginLogAsync(
        string file,
        RaftLogIdentity identity,
        StateMark at,
        RaftLogSettings settings
    )
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var log = RaftLog.Open(file, identity, create: true, settings, trouble =>
        {
            if (trouble is not null)
                begun.TrySetException(trouble);
        });
        log.Store(new Persist(at.Position.Term, null, null, []), _ => { });
        log.StartAfter(at.Position, at.LogTime, _ => begun.TrySetResult());
        await begun.Task.ConfigureAwait(false);
    }
}
