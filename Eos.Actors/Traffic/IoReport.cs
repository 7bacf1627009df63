using System.Globalization;
using System.Text;
using Eos.Kernel;

namespace Eos.Traffic;

/// <summary>A client's I/O statistics for one file, from open to close.</summary>
internal sealed record IoReport(TransferContext Context, Instant Opened, Instant Closed, IoCounts Counts)
{
    public CallSizes Reads { get; init; }
    public CallSizes Writes { get; init; }
    public CallSizes Vectors { get; init; }
    public CallSizes Ranges { get; init; }
    public CallSizes RangesOfVector { get; init; }

    /// <summary>The seek counts: forward, backward, far forward and far backward.</summary>
    public long[] Seeks { get; init; } = [0, 0, 0, 0];
    public TimeSpan ReadTime { get; init; }
    public TimeSpan WriteTime { get; init; }

    /// <inheritdoc cref="TransferAccount.Stored"/>
    public (FileId File, ulong Size)? Stored { get; init; }

    /// <summary>Formats the report as an EOS report record: <c>key=value&amp;…</c>.</summary>
    /// <param name="node">The data server's address.</param>
    public string Line(string node)
    {
        var (client, open, busy) = (Context.Client, Closed - Opened, ReadTime + WriteTime);
        var line = new ReportLine();
        line.Add("path", Context.Path).Add("ruid", Context.Uid).Add("rgid", Context.Gid);
        line.Add("td", $"{client.Name}@{client.Host}").Add("host", node).Add("lid", Context.Layout.Value);
        line.Add("fid", (Stored?.File ?? Context.File).Value).Add("fsid", Context.Fs.Value);
        line.Add("ots", Opened.Seconds).Add("otms", Opened.NanosecondOfSecond / 1_000_000);
        line.Add("cts", Closed.Seconds).Add("ctms", Closed.NanosecondOfSecond / 1_000_000);
        line.Add("nrc", Reads.Count).Add("nwc", Writes.Count);
        line.Add("rb", Counts.Of(IoCounter.BytesRead) - Vectors.Sum).AddSpread("rb", Reads);
        line.Add("rv_op", Vectors.Count).AddSpread("rvb", Vectors).Add("rvb_sum", Vectors.Sum);
        line.Add("rs_op", Ranges.Count).AddSpread("rsb", Ranges).Add("rsb_sum", Ranges.Sum);
        line.AddSpread("rc", RangesOfVector).Add("rc_sum", RangesOfVector.Sum);
        line.Add("wb", Counts.Of(IoCounter.BytesWritten)).AddSpread("wb", Writes);
        line.Add("sfwdb", Counts.Of(IoCounter.SeekedForward)).Add("sbwdb", Counts.Of(IoCounter.SeekedBack));
        line.Add("sxlfwdb", Counts.Of(IoCounter.SeekedFarForward)).Add("sxlbwdb", Counts.Of(IoCounter.SeekedFarBack));
        line.Add("nfwds", Seeks[0]).Add("nbwds", Seeks[1]).Add("nxlfwds", Seeks[2]).Add("nxlbwds", Seeks[3]);
        line.Add("iot", open.TotalMilliseconds, "F3");
        line.Add("idt", open > busy ? 100 * (1 - (busy / open)) : 0, "F3");
        line.Add("rt", ReadTime.TotalMilliseconds, "F3").Add("wt", WriteTime.TotalMilliseconds, "F3");
        line.Add("osize", Context.Size).Add("csize", Stored?.Size ?? Context.Size);
        line.Add("delete_on_close", Context.Writes && Stored is null ? 1 : 0);
        line.Add("sec.prot", client.Protocol).Add("sec.name", client.Name).Add("sec.host", client.Host);
        return line.Add("sec.app", client.App).ToString();
    }

    /// <inheritdoc cref="Line"/>
    public static string LineOf(Deletion deletion, string node)
    {
        var line = new ReportLine();
        line.Add("host", node).Add("fid", deletion.File.Value).Add("fxid", deletion.File.ToString());
        line.Add("fsid", deletion.Fs.Value);
        line.Add("del_ts", deletion.At.Seconds).Add("del_tns", deletion.At.NanosecondOfSecond);
        line.Add("dm_ts", deletion.Modified.Seconds).Add("dm_tns", deletion.Modified.NanosecondOfSecond);
        return line.Add("dsize", deletion.Size).Add("sec.app", "deletion").ToString();
    }

    private sealed class ReportLine
    {
        private readonly StringBuilder _text = new();

        /// <summary>Appends a pair, URL-encoding characters that would end the value or the line.</summary>
        public ReportLine Add(string key, string value)
        {
            _text.Append(_text.Length > 0 ? "&" : "").Append(key).Append('=');
            foreach (var c in value)
                if (c is '&' or '%' || char.IsControl(c))
                    _text.Append(Uri.EscapeDataString(c.ToString()));
                else
                    _text.Append(c);
            return this;
        }

        public ReportLine Add<T>(string key, T number, string? format = null)
            where T : IFormattable => Add(key, number.ToString(format, CultureInfo.InvariantCulture));

        public ReportLine AddSpread(string key, CallSizes calls) =>
            Add($"{key}_min", calls.Min).Add($"{key}_max", calls.Max).Add($"{key}_sigma", calls.Sigma, "F2");

        public override string ToString() => _text.ToString();
    }
}
