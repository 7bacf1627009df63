using System.Collections.Immutable;
using Eos.Wire;

namespace Eos.Namespace;

/// <summary>Encodes the totals in a directory's snapshot.</summary>
internal static class TotalsCodec
{
    /// <summary>Writes fields 30 to 34 and 300 of a directory's snapshot.</summary>
    public static void Write(Totals totals, FieldWriter w)
    {
        w.Parts(30, OwnerUsage.Codec, totals.Own);
        w.Parts(31, ChildReport.Codec, totals.Rows.OrderBy(r => r.Key).Select(r => new ChildReport(r.Key, r.Value)));
        w.UInt(32, totals.Version);
        w.Flag(33, totals.IsDue);
        w.At(34, totals.Below.Modified);
        w.UInt(300, totals.Changes);
    }

    public static Totals Read(FieldReader r)
    {
        var rows = r.Parts(31, ChildReport.Codec);
        return new Totals
        {
            Own = r.Parts(30, OwnerUsage.Codec),
            Rows = rows.ToImmutableDictionary(
                row => row.Child,
                row => row.Row is { Version: 0, IsAwaited: false } ? ChildTotals.Silent : row.Row
            ),
            Below = Totals.SumOf([.. rows.Select(row => row.Row)], r.At(34)),
            Version = r.UInt(32),
            IsDue = r.Flag(33),
            Changes = r.UInt(300),
        };
    }
}
