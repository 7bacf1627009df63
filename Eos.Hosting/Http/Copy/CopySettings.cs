using Akka.Configuration;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>The <c>eos.grid.copy</c> settings for HTTP third-party copies.</summary>
/// <param name="MaxRunning">The max concurrent copies on this node; 0 disables them.</param>
/// <param name="MarkerInterval">How often the client is sent a progress marker.</param>
/// <param name="Timeout">How long a copy may stall or stay below <paramref name="MinRate"/>.</param>
/// <param name="MinRate">In bytes per second.</param>
internal sealed record CopySettings(int MaxRunning, TimeSpan MarkerInterval, TimeSpan Timeout, long MinRate)
{
    public static CopySettings From(Settings s)
    {
        var settings = new CopySettings(
            s.Int("max-running"),
            s.Duration("marker-interval"),
            s.Duration("timeout"),
            s.Bytes("min-rate")
        );
        if (settings.MaxRunning < 0)
            throw new ConfigurationException($"eos.grid.copy.max-running is {settings.MaxRunning}: 0 ..");
        if (settings.Timeout < TimeSpan.FromSeconds(1) || settings.Timeout > TimeSpan.FromDays(1))
            throw new ConfigurationException($"eos.grid.copy.timeout is {settings.Timeout}: 1s .. 1d");
        if (settings.MarkerInterval < TimeSpan.FromMilliseconds(10) || settings.MarkerInterval > settings.Timeout)
            throw new ConfigurationException(
                $"eos.grid.copy.marker-interval is {settings.MarkerInterval}: 10ms .. timeout"
            );
        return settings;
    }
}
