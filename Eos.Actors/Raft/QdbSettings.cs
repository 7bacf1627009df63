using System.Collections.Immutable;
using System.ComponentModel;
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
        var maxEntry = s.Bytes("max-entry", 1 << 10, 64 << 20);
        var settings = new QdbSettings(
            s.Text("group"),
            s.Text("cluster"),
            [.. s.Texts("members").Select(m => new MemberId(m))],
            s.Text("myself"),
            s.Duration("handshake-interval", TimeSpan.FromMilliseconds(50), TimeSpan.FromMinutes(1)),
            s.Duration("hand-over-timeout", TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(5)),
            s.InRange("digest-interval", (ulong)s.Int("digest-interval"), 16UL),
            new QdbLimits(
                s.Bytes("batch-size", 1 << 10, 4 << 20),
                maxEntry,
                s.Int("max-waiting", 1),
                s.Bytes("max-waiting-size", maxEntry, note: "max-entry"),
                s.Int("unstored-batches", 1, 1000),
                s.Bytes("apply-ahead", 64 << 10),
                (int)s.Bytes("chunk-size", 4 << 10, 3 << 20)
            )
            {
                ChunksInFlight = s.Int("chunks-in-flight", 1, 1024),
            }
        )
        {
            Reserve = s.Bytes("reserve"),
            VerifyAtStart = s.Bytes("verify-at-start"),
        };
        settings.CheckNames(s);
        return settings;
    }

    private void CheckNames(Settings s)
    {
        if (Group.Length == 0 || !Group.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
            throw s.Invalid("group", "a name of letters, digits, - and _", Group);
        if (Members.Distinct().Count() < Members.Length || !Members.All(member => HasPort(member.Value)))
            throw s.Invalid("members", "a list of different HOST:PORT addresses", string.Join(", ", Members));
        if (Myself.Length > 0 && !HasPort(Myself))
            throw s.Invalid("myself", "HOST:PORT", Myself);

        static bool HasPort(string address) =>
            address.LastIndexOf(':') is > 0 and var at && ushort.TryParse(address.AsSpan(at + 1), out _);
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
