using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>The <c>eos.grid.copy</c> settings for HTTP third-party copies.</summary>
/// <param name="MaxRunning">The max concurrent copies on this node; 0 disables them, also those by XRootD.</param>
/// <param name="MarkerInterval">How often the client is sent a progress marker.</param>
/// <param name="Timeout">How long a copy may stall or stay below <paramref name="MinRate"/>.</param>
/// <param name="MinRate">In bytes per second.</param>
/// <param name="ChecksumTimeout">How long the remote server may take for a checksum that the copy requires.</param>
internal sealed record CopySettings(
    int MaxRunning,
    TimeSpan MarkerInterval,
    TimeSpan Timeout,
    long MinRate,
    TimeSpan ChecksumTimeout
)
{
    public static CopySettings From(Settings s)
    {
        var timeout = s.Duration("timeout", TimeSpan.FromSeconds(1), TimeSpan.FromDays(1));
        return new CopySettings(
            s.Int("max-running", 0),
            s.Duration("marker-interval", TimeSpan.FromMilliseconds(10), timeout, "at most timeout"),
            timeout,
            s.Bytes("min-rate"),
            s.Duration("checksum-timeout", TimeSpan.FromSeconds(1), TimeSpan.FromDays(1))
        );
    }
}
