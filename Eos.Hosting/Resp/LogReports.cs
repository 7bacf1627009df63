using System.Collections.Immutable;
using System.Text;
using Eos.Kv;
using Eos.Raft;
using static Eos.Kv.KvProtocol;

namespace Eos.Host.Resp;

/// <summary>
/// A log entry as <c>raft-fetch</c> and <c>raft-journal-scan</c> show it: the arguments of a single command, or a
/// marker followed by several commands.
/// </summary>
internal sealed record LogRow(
    LogIndex Index,
    Term Term,
    ImmutableArray<ReadOnlyMemory<byte>> Arguments,
    ImmutableArray<Request> Commands
)
{
    public Reply ToFetchReply() => Reply.Array(Reply.Bulk($"TERM: {Term}"), ToArgumentsReply());

    public Reply ToScanReply() =>
        Reply.Array(Reply.Bulk($"INDEX: {Index}"), Reply.Bulk($"TERM: {Term}"), ToArgumentsReply());

    /// <summary>Checks whether the entry's arguments, joined by spaces, match a glob pattern.</summary>
    public bool Matches(ReadOnlySpan<byte> pattern)
    {
        var text = new MemoryStream();
        foreach (var arg in Arguments.Concat(Commands.SelectMany(c => c.Words)))
        {
            if (text.Length > 0)
                text.WriteByte((byte)' ');
            text.Write(arg.Span);
        }
        return Pattern.Fits(pattern, text.ToArray());
    }

    private Reply ToArgumentsReply() =>
        Reply.Array(Arguments.Select(Reply.Bulk).Concat(Commands.Select(c => Reply.Array(c.Words.Select(Reply.Bulk)))));
}

/// <summary>
/// Converts log batches for display. Internal entries show only their type, as Redis clients may not read them.
/// </summary>
internal static class LogReports
{
    /// <summary>Returns the entries of a batch.</summary>
    /// <param name="raw">Whether to return user commands as stored bytes instead of decoding them.</param>
    public static IEnumerable<LogRow> Rows(LogBatch batch, bool raw)
    {
        if (batch.Kind == BatchKind.Marker)
        {
            yield return Row(batch, batch.First, "JOURNAL-LEADERSHIP-MARKER", batch.Term.ToString());
            yield break;
        }
        if (batch.Kind == BatchKind.Membership)
        {
            var members = batch.Membership!;
            yield return Row(
                batch,
                batch.First,
                "JOURNAL-UPDATE-MEMBERS",
                $"{string.Join(',', members.Voters)}|{string.Join(',', members.Observers)}",
                members.Epoch.ToString()
            );
            yield break;
        }
        var rest = batch.Payload;
        var index = batch.First;
        while (EntryFrames.TryRead(ref rest, out var bytes))
        {
            yield return Row(batch, index, bytes, raw);
            index = index.Next;
        }
    }

    private static LogRow Row(LogBatch batch, LogIndex index, ReadOnlyMemory<byte> bytes, bool raw) =>
        KvWire.DecodeEntry(bytes) switch
        {
            UserCommands or ClearKeys when raw => new LogRow(index, batch.Term, [bytes], []),
            UserCommands { Requests: [var only] } => new LogRow(index, batch.Term, only.Words, []),
            UserCommands several => new LogRow(index, batch.Term, [Bytes("TX-READWRITE")], several.Requests),
            ClearKeys part => new LogRow(index, batch.Term, [Bytes("FLUSHALL"), part.From], []),
            var other => Row(batch, index, "SYSTEM", other.GetType().Name),
        };

    private static LogRow Row(LogBatch batch, LogIndex index, params string[] args) =>
        new(index, batch.Term, [.. args.Select(Bytes)], []);

    private static ReadOnlyMemory<byte> Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
