using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Eos.Kernel;

namespace Eos.Traffic;

/// <summary>
/// Stores a node's I/O reports and totals in local files, without syncing. File I/O exceptions propagate.
/// </summary>
internal sealed class ReportFiles(TrafficSettings settings)
{
    private const string Reports = "report";

    /// <summary>The max size of one path's reports, in bytes. Above it, the older half is dropped.</summary>
    private const int MaxPerPath = 256 << 10;

    private string TotalsFile => Path.Combine(settings.Folder, "totals");

    public void AppendToDay(IReadOnlyCollection<string> lines, Instant now)
    {
        var name = now.ToDateTimeOffset().ToString("yyyy'/'MM'/'yyyyMMdd", CultureInfo.InvariantCulture);
        Append(Path.Combine(settings.Folder, Reports, $"{name}.eosreport"), lines);
    }

    public void AppendToPath(string path, IReadOnlyCollection<string> lines)
    {
        var file = FileOf(path);
        Append(file, lines);
        if (new FileInfo(file).Length > MaxPerPath && File.ReadAllLines(file) is var all)
            File.WriteAllLines(file, all[(all.Length / 2)..]);
    }

    public string[] ReadOfPath(string path) => File.Exists(FileOf(path)) ? File.ReadAllLines(FileOf(path)) : [];

    public void Prune(Instant now) => settings.Prune(Reports, now);

    /// <summary>Writes one line per key: its kind, its URL-encoded name and the counters.</summary>
    public void WriteTotals(IoLedger ledger)
    {
        var text = new StringBuilder();
        foreach (var (key, counts) in ledger.Totals)
            text.AppendJoin(' ', [key.Kind, Uri.EscapeDataString(key.Name), .. NumbersOf(counts)]).Append('\n');
        Directory.CreateDirectory(settings.Folder);
        StableStorage.WriteFile(TotalsFile, Encoding.UTF8.GetBytes(text.ToString()));

        static IEnumerable<string> NumbersOf(IoCounts counts) =>
            Enumerable.Range(0, IoCounts.Count).Select(i => counts[i].ToString(CultureInfo.InvariantCulture));
    }

    public void ReadTotals(IoLedger into)
    {
        foreach (var line in File.Exists(TotalsFile) ? File.ReadLines(TotalsFile) : [])
        {
            if (line.Split(' ') is not [var kind, var name, .. var numbers])
                continue;
            var counts = new IoCounts();
            for (var i = 0; i < Math.Min(numbers.Length, IoCounts.Count); i++)
                counts[i] = Digits.Parse<long>(numbers[i]) ?? 0;
            into.AddToTotal(new TrafficKey(kind, Uri.UnescapeDataString(name)), counts);
        }
    }

    private static void Append(string file, IReadOnlyCollection<string> lines)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.AppendAllLines(file, lines);
    }

    private string FileOf(string path)
    {
        var name = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(path)));
        return Path.Combine(settings.Folder, Reports, "namespace", name[..2], name);
    }
}
