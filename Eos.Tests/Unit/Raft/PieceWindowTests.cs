using Eos.Kernel;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Tests.Unit.Raft;

/// <summary>Tests snapshot transfer on a simulated link, with more chunks requested after each reply.</summary>
public sealed class PieceWindowTests
{
    private const double Megabyte = 1_000_000;
    private static readonly RaftNodeSettings Settings = RaftNodeSettings.From(EosNode.Configuration);
    private static readonly int Piece = Settings.Qdb.Limits.ChunkSize;
    private static readonly byte[] Bytes = new byte[Piece];

    private sealed record Transfer(double Seconds, double LongestQueue, ulong Sent);

    [Theory]
    [InlineData(100, 250)]
    [InlineData(100, 10)]
    [InlineData(1, 1000)]
    [InlineData(300, 2)]
    public void A_snapshot_transfer_uses_the_full_bandwidth_without_starving_heartbeats(int ms, int megabytes)
    {
        var size = (ulong)(60 * megabytes * Megabyte);

        var transfer = Send(size, ms / 1000.0, megabytes * Megabyte, lost: _ => false);

        Assert.InRange(transfer.Seconds, 60, 66);
        Assert.InRange(transfer.LongestQueue, 0, 0.25 + (2 * Piece / (megabytes * Megabyte)));
        Assert.Equal(size, transfer.Sent);
    }

    [Fact]
    public void Lost_chunks_are_sent_again()
    {
        var transfer = Send((ulong)(1000 * Piece), 0.1, 100 * Megabyte, lost: number => number is 0 or 200 or 700);

        Assert.InRange(transfer.Seconds, 5, 15);
    }

    [Fact]
    public void A_transfer_resumes_after_the_data_received_from_an_earlier_leader()
    {
        var transfer = Send((ulong)(100 * Piece), 0.1, 100 * Megabyte, _ => false, received: (ulong)(50 * Piece));

        Assert.Equal((ulong)(51 * Piece), transfer.Sent);
    }

    private static Transfer Send(ulong size, double roundTrip, double rate, Func<int, bool> lost, ulong received = 0)
    {
        var window = new SnapshotChunkWindow(Settings.Raft, Settings.Qdb.Limits);
        var snapshot = new SnapshotInfo(LogPosition.Start, TimeSpan.Zero, Membership.FromVoters([]), size);
        var answers = new Queue<(double At, ulong Received)>();
        var (now, linkFree, longest, known, sent, number) = (0.0, 0.0, 0.0, 0ul, 0ul, 0);
        while (known < size)
        {
            var instant = Instant.Epoch + TimeSpan.FromSeconds(now);
            foreach (var offset in window.NextOffsets(snapshot, known, instant))
            {
                var length = (int)Math.Min((ulong)Piece, size - offset);
                window.Sent(new SnapshotPiece(snapshot, offset, Bytes.AsMemory(0, length)), instant);
                sent += (ulong)length;
                linkFree = Math.Max(linkFree, now) + (length / rate);
                longest = Math.Max(longest, linkFree - now);
                if (lost(number++))
                    continue;
                if (offset <= received)
                    received = Math.Max(received, offset + (ulong)length);
                answers.Enqueue((linkFree + roundTrip, received));
            }
            now += 2 * Settings.Raft.Heartbeat.TotalSeconds;
            if (answers.TryPeek(out var next) && next.At <= now)
                (now, known) = answers.Dequeue();
            Assert.InRange(now, 0, 10_000);
        }
        return new Transfer(now, longest, sent);
    }
}
