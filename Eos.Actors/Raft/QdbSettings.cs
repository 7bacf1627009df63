using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Configuration;
using Eos.Kernel;

namespace Eos.Raft;

/// <summary>The settings of a Raft member's actor, from <c>eos.qdb</c>.</summary>
/// <param name="Members">
/// The founders, as "host:port". A listed member with an empty log founds the group with all of them.
/// </param>
/// <param name="Myself">The name of this member, or empty to use its remoting address.</param>
/// <param name="HandOverTimeout">How long a stopping leader waits for a successor.</param>
/// <param name="DigestInterval">The number of entries between comparisons of the members' states.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record QdbSettings(
    string Group,
    string Cluster,
    ImmutableArray<MemberId> Members,
    string Myself,
    TimeSpan HandshakeInterval,
    TimeSpan HandOverTimeout,
    ulong DigestInterval,
    QdbLimits Limits
)
{
    /// <summary>The disk space reserved for the member's files, in bytes; see <see cref="SpaceReserve"/>.</summary>
    public long Reserve { get; init; }

    /// <summary>The max size of a log or state file that is fully verified at each start, in bytes.</summary>
    internal long VerifyAtStart { get; init; }

    public static QdbSettings From(Settings s)
    {
        var settings = new QdbSettings(
            s.Text("group"),
            s.Text("cluster"),
            [.. s.Texts("members").Select(m => new MemberId(m))],
            s.Text("myself"),
            s.Duration("handshake-interval"),
            s.Duration("hand-over-timeout"),
            (ulong)s.Int("digest-interval"),
            new QdbLimits(
                s.Bytes("batch-size"),
                s.Bytes("max-entry"),
                s.Int("max-waiting"),
                s.Bytes("max-waiting-size"),
                s.Int("unstored-batches"),
                s.Bytes("apply-ahead"),
                (int)s.Bytes("chunk-size")
            )
            {
                ChunksInFlight = s.Int("chunks-in-flight"),
            }
        )
        {
            Reserve = s.Bytes("reserve"),
            VerifyAtStart = s.Bytes("verify-at-start"),
        };
        settings.Check();
        return settings;
    }

    private void Check()
    {
        Must(
            Group.Length > 0 && Group.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'),
            "group must be letters, digits, - and _"
        );
        Must(Members.Distinct().Count() == Members.Length, "members must not contain duplicates");
        foreach (var member in Members.Concat(Myself.Length > 0 ? [new MemberId(Myself)] : []))
            Must(
                member.Value.LastIndexOf(':') is > 0 and var at && ushort.TryParse(member.Value.AsSpan(at + 1), out _),
                $"'{member}' is not a valid host:port"
            );
        Must(
            HandshakeInterval >= TimeSpan.FromMilliseconds(50) && HandshakeInterval <= TimeSpan.FromMinutes(1),
            "handshake-interval must be 50ms .. 1min"
        );
        Must(
            HandOverTimeout >= TimeSpan.FromMilliseconds(10) && HandOverTimeout <= TimeSpan.FromSeconds(5),
            "hand-over-timeout must be 10ms .. 5s"
        );
        Must(DigestInterval >= 16, "digest-interval must be at least 16");
        Must(Limits.BatchSize is >= 1024 and <= 4 << 20, "batch-size must be 1 KiB .. 4 MiB");
        Must(Limits.MaxEntry is >= 1024 and <= 64 << 20, "max-entry must be 1 KiB .. 64 MiB");
        Must(Limits.MaxWaiting >= 1, "max-waiting must be at least 1");
        Must(Limits.MaxWaitingSize >= Limits.MaxEntry, "max-waiting-size must hold one max-entry");
        Must(Limits.UnstoredBatches is >= 1 and <= 1000, "unstored-batches must be 1 .. 1000");
        Must(Limits.ApplyAhead >= 64 << 10, "apply-ahead must be at least 64 KiB");
        Must(Limits.ChunkSize is >= 4 << 10 and <= 3 << 20, "chunk-size must be 4 KiB .. 3 MiB");
        Must(Limits.ChunksInFlight is >= 1 and <= 1024, "chunks-in-flight must be 1 .. 1024");
    }

    private static void Must(bool holds, string law)
    {
        if (!holds)
            throw new ConfigurationException($"eos.qdb: {law}");
    }
}

/// <summary>The limits on a member's work and memory. Sizes are in bytes.</summary>
/// <param name="BatchSize">The max size of a batch; a single entry may exceed it.</param>
/// <param name="UnstoredBatches">The max number of proposed batches not yet on the leader's disk.</param>
/// <param name="ApplyAhead">The max size of entries queued in the state machine but not yet applied.</param>
/// <param name="ChunkSize">The size of a snapshot chunk.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record QdbLimits(
    long BatchSize,
    long MaxEntry,
    int MaxWaiting,
    long MaxWaitingSize,
    int UnstoredBatches,
    long ApplyAhead,
    int ChunkSize
)
{
    /// <summary>The max number of snapshot chunks in flight to one member.</summary>
    internal int ChunksInFlight { get; init; } = 1;
}
