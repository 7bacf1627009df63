using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>How bytes go, by whatever protocol. Sizes in bytes.</summary>
/// <param name="BlockSize">What one read or write of a disk or a connection moves at most.</param>
/// <param name="VerifyFirst">Files up to this size are checked before their first byte is sent.</param>
/// <param name="PeerTimeout">How long another data server may be silent in the middle of a transfer.</param>
/// <param name="CommitTimeout">How long an upload waits for the directory's answer.</param>
/// <param name="ClientTimeout">How long a client may give no byte while the server waits for it.</param>
/// <param name="Burst">What a transfer whose rate is limited may be ahead of it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TransferSettings(
    int BlockSize,
    long VerifyFirst,
    TimeSpan PeerTimeout,
    TimeSpan CommitTimeout,
    TimeSpan ClientTimeout,
    TimeSpan Burst
)
{
    /// <summary>A stripe that has not come for so long is computed from others.</summary>
    public required TimeSpan StripePatience { get; init; }

    /// <summary>Reads `eos.http`, whose ports move most bytes.</summary>
    public static TransferSettings From(Settings http) =>
        new(
            (int)http.Bytes("block-size"),
            http.Bytes("verify-first"),
            http.Duration("peer-timeout"),
            http.Duration("commit-timeout"),
            http.Duration("client-timeout"),
            http.Duration("burst")
        )
        {
            StripePatience = http.Duration("stripe-timeout"),
        };
}
