using System.Globalization;
using Eos.Api;

namespace Eos.Cli.Render;

/// <summary>The fields shared by the listings of nodes, groups and spaces, in the order of CERN's EOS.</summary>
internal static class ViewFields
{
    public static Pairs Load(this Pairs record, ViewSums s) =>
        record.Add("avg.stat.disk.load", s.LoadAverage).Add("sig.stat.disk.load", s.LoadSigma);

    /// <summary>Adds the read and write rates, in whole MB/s.</summary>
    public static Pairs Rates(this Pairs record, ViewSums s) =>
        record.Add("sum.stat.disk.readratemb", (long)s.ReadRate).Add("sum.stat.disk.writeratemb", (long)s.WriteRate);

    /// <summary>Adds the network rates, which are always 0 because Eos does not measure them.</summary>
    public static Pairs Network(this Pairs record, string of) =>
        record
            .Add($"{of}.stat.net.ethratemib", 0L)
            .Add($"{of}.stat.net.inratemib", 0L)
            .Add($"{of}.stat.net.outratemib", 0L);

    public static Pairs Streams(this Pairs record, ViewSums s) =>
        record.Add("sum.stat.ropen", s.OpenForRead).Add("sum.stat.wopen", s.OpenForWrite);

    public static Pairs Bytes(this Pairs record, ViewSums s) =>
        record
            .Add("sum.stat.statfs.freebytes", s.Free)
            .Add("sum.stat.statfs.usedbytes", s.Used)
            .Add("sum.stat.statfs.capacity", s.Capacity);

    public static Pairs Inodes(this Pairs record, ViewSums s) =>
        record
            .Add("sum.stat.usedfiles", s.Files)
            .Add("sum.stat.statfs.ffree", s.InodesFree)
            .Add("sum.stat.statfs.fused", s.InodesUsed())
            .Add("sum.stat.statfs.files", s.Inodes);

    public static ulong InodesUsed(this ViewSums s) => s.Inodes - Math.Min(s.InodesFree, s.Inodes);

    public static Pairs Filled(this Pairs record, ViewSums s) =>
        record
            .Add("maxdev.stat.statfs.filled", s.FilledDeviation)
            .Add("avg.stat.statfs.filled", s.FilledAverage)
            .Add("sig.stat.statfs.filled", s.FilledSigma);

    /// <summary>Removes the domain from a host name and keeps the port.</summary>
    public static string WithoutDomain(string place)
    {
        var colon = place.LastIndexOf(':');
        var (host, port) = colon < 0 ? (place, "") : (place[..colon], place[colon..]);
        return char.IsAsciiDigit(host.FirstOrDefault('-')) ? place : host.Split('.')[0] + port;
    }

    /// <summary>Checks whether any name contains one of the filters. An empty filter list matches all.</summary>
    public static bool MatchesFilter(IReadOnlyCollection<string> parts, params IEnumerable<string> names) =>
        parts.Count == 0 || names.Any(name => parts.Any(text => name.Contains(text, StringComparison.Ordinal)));

    public static string Text(int value) => value.ToString(CultureInfo.InvariantCulture);

    public static string Text(ulong value) => value.ToString(CultureInfo.InvariantCulture);

    public static string Text(double value) => value.ToString("0.00", CultureInfo.InvariantCulture);
}
