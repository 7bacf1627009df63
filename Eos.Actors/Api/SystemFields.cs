using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Eos.Fst;

namespace Eos.Api;

/// <summary>Formats the resource usage of a process under EOS's keys.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SystemFields
{
    /// <summary>Returns the <c>stat.sys.*</c> values, or none if the node has not reported yet.</summary>
    public static ImmutableArray<KeyValuePair<string, string>> Fields(this FstProtocol.FsSystem system) =>
        system == FstProtocol.FsSystem.None
            ? []
            :
            [
                new("stat.sys.vsize", Text(system.Virtual)),
                new("stat.sys.rss", Text(system.Resident)),
                new("stat.sys.threads", Text(system.Threads)),
                new("stat.sys.sockets", Text(system.Sockets)),
                new("stat.sys.kworkers", "0"),
                new("stat.sys.eos.version", system.Version),
                new("stat.sys.xrootd.version", system.Engine),
                new("stat.sys.kernel", system.Kernel),
                new(
                    "stat.sys.eos.start",
                    system.Started.ToDateTimeOffset().ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture)
                ),
                new("stat.sys.uptime", Text((ulong)system.Uptime.TotalSeconds)),
            ];

    private static string Text(ulong value) => value.ToString(CultureInfo.InvariantCulture);
}
