using Eos.Api;
using Eos.Kernel;
using static Eos.Fst.FstProtocol;

namespace Eos.Cli.Render;

/// <summary>The names that CERN's EOS uses for filesystem states.</summary>
internal static class FsStatusNames
{
    public static string NameOf(BootStatus status) => FsConfiguration.WordOf(status);

    public static string NameOf(ConfigStatus status) => FsConfiguration.WordOf(status);

    public static string NameOf(Activity activity) =>
        activity switch
        {
            Activity.Online => "online",
            Activity.Offline => "offline",
            Activity.Overload => "overload",
            _ => "undef",
        };

    /// <summary>Returns EOS's <c>health</c>: the disk error, the suspicion, the bad replicas, or "ok".</summary>
    public static string Health(FsReport report) =>
        report.Health.Error != Errno.None ? report.Health.Error.Text()
        : report.Health.IsSuspect ? $"suspect:{report.Health.Suspicion.Name()}"
        : report.Usage.Faults.Open > 0 ? $"{report.Usage.Faults.Open} bad"
        : "ok";

    /// <summary>Returns the used share of the capacity in percent, or 0 if the capacity is 0.</summary>
    public static double Filled(ulong used, ulong capacity) => capacity == 0 ? 0 : 100.0 * used / capacity;
}
