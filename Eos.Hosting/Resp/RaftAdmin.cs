using System.Text;
using Akka.Actor;
using Eos.Kernel;
using Eos.Kv;
using Eos.Raft;
using static Eos.Raft.RaftNodeProtocol;

namespace Eos.Host.Resp;

/// <summary>The node information that the Raft administration commands need.</summary>
/// <param name="Folder">The folder that holds the member's files.</param>
/// <param name="Monitors">Returns the number of clients in MONITOR mode.</param>
internal sealed record RaftAdminContext(string Folder, DateTime Started, Func<int> Monitors);

/// <summary>Executes the Raft administration commands on this node's member.</summary>
/// <param name="state">The member's state machine, for checkpoints, verification and compaction.</param>
internal sealed class RaftAdmin(IActorRef member, KvEngine state, RaftAdminContext context, IClock clock)
{
    private const int ScanCount = 100;
    private const ulong FetchBytes = 1 << 20;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private readonly Instant _started = clock.Now;

    public Task<Reply> RunAsync(Request r, CancellationToken cancel) =>
        r.Text(0).ToLowerInvariant().Replace('_', '-') switch
        {
            "raft-info" when r.Count == 2 => r.Is(1, "leader")
                ? LeaderAsync(cancel)
                : Task.FromResult<Reply>(new Reply.ErrorReply(RespErrors.Syntax)),
            "raft-info" => InfoAsync(leaderOnly: false, cancel),
            "raft-leader-info" => InfoAsync(leaderOnly: true, cancel),
            "raft-add-observer" => ChangeAsync(RaftProtocol.Change.AddObserver, r, cancel),
            "raft-promote-observer" => ChangeAsync(RaftProtocol.Change.Promote, r, cancel),
            "raft-demote-to-observer" => ChangeAsync(RaftProtocol.Change.Demote, r, cancel),
            "raft-remove-member" => ChangeAsync(RaftProtocol.Change.Remove, r, cancel),
            "raft-attempt-coup" => CoupAsync(cancel),
            "raft-fetch" => FetchAsync(r, cancel),
            "raft-fetch-last" => FetchLastAsync(r, cancel),
            "raft-journal-scan" => ScanAsync(r, cancel),
            "raft-set-fsync-policy" => Task.FromResult(
                r.Is(1, "always")
                    ? Reply.Ok
                    : Reply.Err(
                        "the only supported policy is 'always': every entry is synced before it is acknowledged"
                    )
            ),
            "quarkdb-version" => VersionAsync(cancel),
            "quarkdb-info" => NodeAsync(cancel),
            "quarkdb-health" => HealthAsync(cancel),
            "quarkdb-checkpoint" or "raft-checkpoint" => CheckpointAsync(r, cancel),
            "quarkdb-verify-checksum" => VerifyAsync(cancel),
            "quarkdb-manual-compaction" => CompactAsync(cancel),
            _ => Task.FromResult(Reply.Err("internal dispatching error")),
        };

    public async Task<ClusterView> ClusterAsync(CancellationToken cancel) =>
        ClusterView.FromStatus(await StatusAsync(cancel).ConfigureAwait(false));

    private Task<MemberStatus> StatusAsync(CancellationToken cancel) =>
        member.Ask<MemberStatus>(new DescribeMember(), Timeout, cancel);

    private async Task<Reply> InfoAsync(bool leaderOnly, CancellationToken cancel)
    {
        var status = await StatusAsync(cancel).ConfigureAwait(false);
        if (leaderOnly && !status.Leadership.Serves)
            return new Reply.ErrorReply(
                GroupView.Redirect(
                    status.Leadership.LeaderEndpoints.Redis is { Length: > 0 } redis
                    && status.Leadership.Role != RoleKind.Leader
                        ? redis
                        : null
                )
            );
        return RaftReports.Info(status, RaftReports.Worst(CheckHealth(status)));
    }

    private async Task<Reply> LeaderAsync(CancellationToken cancel) =>
        (await StatusAsync(cancel).ConfigureAwait(false)).Leadership.Leader is { } leader
            ? Reply.Bulk(leader.Value)
            : Reply.Bulk("");

    private async Task<Reply> VersionAsync(CancellationToken cancel) =>
        Reply.Bulk((await StatusAsync(cancel).ConfigureAwait(false)).Identity.Version);

    private async Task<Reply> NodeAsync(CancellationToken cancel)
    {
        var status = await StatusAsync(cancel).ConfigureAwait(false);
        var figures = await RunMaintenanceAsync<StateFigures>(state.Describe, cancel).ConfigureAwait(false);
        return RaftReports.Node(status, figures, RaftReports.Worst(CheckHealth(status)), context, clock.Now - _started);
    }

    private async Task<Reply> HealthAsync(CancellationToken cancel)
    {
        var status = await StatusAsync(cancel).ConfigureAwait(false);
        return RaftReports.Health(status, CheckHealth(status));
    }

    private IReadOnlyList<HealthLine> CheckHealth(MemberStatus status)
    {
        try
        {
            var drive = new DriveInfo(context.Folder);
            return RaftReports.CheckHealth(status, drive.AvailableFreeSpace, drive.TotalSize);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return [.. RaftReports.CheckHealth(status, 0, 0), new HealthLine(NodeHealth.Red, "DISK", ErrorText.Of(e))];
        }
    }

    private async Task<Reply> ChangeAsync(RaftProtocol.Change change, Request r, CancellationToken cancel)
    {
        var name = r.Text(1);
        if (name.LastIndexOf(':') is not (> 0 and var at) || !Digits.TryParse(name.AsSpan(at + 1), out ushort _))
            return Reply.Err($"cannot parse server: {name}");
        return await AskMemberAsync(new ChangeMember(change, new MemberId(name)), Reply.Ok, cancel)
            .ConfigureAwait(false);
    }

    private Task<Reply> CoupAsync(CancellationToken cancel) =>
        AskMemberAsync(new Coup(), Reply.Simple("vive la revolution"), cancel);

    private async Task<Reply> AskMemberAsync(object question, Reply done, CancellationToken cancel)
    {
        switch (await member.Ask<object>(question, Timeout, cancel).ConfigureAwait(false))
        {
            case Done:
                return done;
            case NotDone { Unknown: true }:
                return new Reply.ErrorReply(RespErrors.Unavailable);
            case NotDone no:
                return Reply.Err(no.Why == "not leading" ? "not a leader" : no.Why); // Admin tools expect this text.
            case var other:
                throw new InvalidOperationException($"unexpected response {other.GetType().Name} from the Raft member");
        }
    }

    private async Task<Reply> FetchAsync(Request r, CancellationToken cancel)
    {
        if (!r.TryInteger(1, out var index) || index < 0 || !TryParseRawOption(r, 2, out var raw))
            return Reply.Err("could not parse index");
        await foreach (var row in RowsAsync(new LogIndex((ulong)index), raw, cancel).ConfigureAwait(false))
            return row.Index.Value == (ulong)index ? row.ToFetchReply() : Reply.Nil;
        return Reply.Nil;
    }

    private async Task<Reply> FetchLastAsync(Request r, CancellationToken cancel)
    {
        if (!r.TryInteger(1, out var count) || count is < 1 or > 100_000 || !TryParseRawOption(r, 2, out var raw))
            return Reply.Err("could not parse number of entries");
        var log = (await StatusAsync(cancel).ConfigureAwait(false)).Log;
        var from =
            log.LogSize.Value > (ulong)count
                ? LogIndex.Max(log.LogStart, new LogIndex(log.LogSize.Value - (ulong)count))
                : log.LogStart;
        var rows = new Queue<Reply>();
        var size = 0L;
        await foreach (var row in RowsAsync(from, raw, cancel).ConfigureAwait(false))
        {
            var fetched = row.ToFetchReply();
            rows.Enqueue(fetched);
            size += fetched.Size;
            while (size > KvLimits.MaxPage && rows.Count > 1)
                size -= rows.Dequeue().Size;
        }
        return Reply.Array(rows);
    }

    private static bool TryParseRawOption(Request r, int arg, out bool raw)
    {
        raw = r.Count > arg;
        return !raw || r.Is(arg, "raw");
    }

    private async Task<Reply> ScanAsync(Request r, CancellationToken cancel)
    {
        var count = (long)ScanCount;
        var pattern = (ReadOnlyMemory<byte>?)null;
        var from = 0UL;
        if (
            !r[1].SequenceEqual("0"u8)
            && !(r[1].StartsWith("next:"u8) && ulong.TryParse(Encoding.ASCII.GetString(r[1][5..]), out from))
        )
            return Reply.Err("invalid cursor");
        for (var i = 2; i < r.Count; i += 2)
        {
            if (i + 1 == r.Count)
                return new Reply.ErrorReply(RespErrors.Syntax);
            if (r.Is(i, "count") && r.TryInteger(i + 1, out count) && count is >= 1 and <= 100_000)
                continue;
            if (!r.Is(i, "match"))
                return new Reply.ErrorReply(RespErrors.Syntax);
            pattern = r.Words[i + 1];
        }
        var start = (await StatusAsync(cancel).ConfigureAwait(false)).Log.LogStart;
        var rows = new List<Reply>();
        var size = 0L;
        await foreach (
            var row in RowsAsync(LogIndex.Max(start, new LogIndex(from)), raw: false, cancel).ConfigureAwait(false)
        )
        {
            if (count-- == 0 || size > KvLimits.MaxPage)
                return Reply.Array(Reply.Bulk($"next:{row.Index}"), Reply.Array(rows));
            if (pattern is not null && !row.Matches(pattern.Value.Span))
                continue;
            rows.Add(row.ToScanReply());
            size += rows[^1].Size;
        }
        return Reply.Array(Reply.Bulk("0"), Reply.Array(rows));
    }

    /// <summary>Enumerates log entries from an index to the end, including entries appended meanwhile.</summary>
    private async IAsyncEnumerable<LogRow> RowsAsync(
        LogIndex from,
        bool raw,
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancel
    )
    {
        while (true)
        {
            var found = await member
                .Ask<Entries>(new FetchEntries(from, FetchBytes), Timeout, cancel)
                .ConfigureAwait(false);
            if (found.Batches.IsEmpty)
                yield break;
            foreach (var row in found.Batches.SelectMany(b => LogReports.Rows(b, raw)))
                if (row.Index >= from)
                    yield return row;
            from = found.Batches[^1].Last.Next;
        }
    }

    private async Task<Reply> CheckpointAsync(Request r, CancellationToken cancel)
    {
        var folder = r.Text(1);
        if (!Path.IsPathRooted(folder))
            return Reply.Err($"the checkpoint folder must be an absolute path: {folder}");
        var trouble = await RunMaintenanceAsync<string?>(
                done => state.Checkpoint(folder, (_, trouble) => done(trouble)),
                cancel
            )
            .ConfigureAwait(false);
        return trouble is null ? Reply.Ok : Reply.Err(trouble);
    }

    private async Task<Reply> VerifyAsync(CancellationToken cancel)
    {
        var verdict = await RunMaintenanceAsync<StateVerdict>(state.Verify, cancel).ConfigureAwait(false);
        return RaftReports.Lines([$"state-machine: {verdict.Trouble ?? "OK"}"]);
    }

    private async Task<Reply> CompactAsync(CancellationToken cancel)
    {
        var trouble = await RunMaintenanceAsync<string?>(state.Compact, cancel).ConfigureAwait(false);
        return trouble is null ? Reply.Ok : Reply.Err(trouble);
    }

    /// <summary>Awaits an operation on the state file, with no timeout. Cancellation only ends the wait.</summary>
    private static Task<T> RunMaintenanceAsync<T>(Action<Action<T>> begin, CancellationToken cancel)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        begin(result => done.TrySetResult(result));
        return done.Task.WaitAsync(cancel);
    }
}
