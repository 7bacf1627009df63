using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Settings for data transfers over any protocol. Sizes are in bytes.</summary>
/// <param name="BlockSize">The max size of one read or write on a disk or connection.</param>
/// <param name="VerifyFirst">The max size of a file that is verified before its first byte is sent.</param>
/// <param name="PeerTimeout">How long another data server may be unresponsive during a transfer.</param>
/// <param name="CommitTimeout">How long an upload waits for the directory's response.</param>
/// <param name="ClientTimeout">How long the server waits for more data from a client.</param>
/// <param name="Burst">How far a rate-limited transfer may run ahead of its limit.</param>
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
    /// <summary>How long to wait for a stripe before computing it from the other stripes.</summary>
    public required TimeSpan StripePatience { get; init; }

    /// <summary>Reads the settings from <c>eos.http</c>, since the HTTP ports carry most of the data.</summary>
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
