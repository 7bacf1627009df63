using Eos.Kernel;
using Eos.Operations;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Lists one page of the copies that fsck found on disk but not in the namespace. The only output line is the
/// <c>after</c> value for the next page, if any.
/// </summary>
/// <param name="cleans">Whether to list only orphans (on <c>fsid</c>, if given) and queue their deletion.</param>
internal sealed class StraysOperation(AdminFacts admin, bool cleans, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    private const int PageSize = 300;

    protected override async Task<IFinal> RunAsync()
    {
        var hex = admin.Option("after");
        if (hex.Length % 2 != 0 || !hex.All(char.IsAsciiHexDigit))
            return Refuse(Errno.Invalid, $"'{hex}' is not a valid page position");

        var page = await Context.ReadRowsAsync(ServiceRows.Strays, default, Convert.FromHexString(hex), PageSize);
        var strays = page?.Rows.Select(Stray.Read).Where(stray => !cleans || IsCleaned(stray)).ToList() ?? [];
        if (cleans && strays.Count > 0 && !await QueueAsync(strays))
            return new Unknown(Op, "the master did not respond");

        var records = strays.Select(stray =>
            AdminRecord.Empty.Add("fxid", stray.File.ToString()).Add("faults", $"{stray.Fs}:{stray.Tag}")
        );
        return new Report(Op, [.. records], page?.More == true ? [Convert.ToHexString(page.Rows[^1].Key.Span)] : []);
    }

    private bool IsCleaned(Stray stray) =>
        stray.Tag == Finding.OrphanTag && (!admin.Has("fsid") || admin.Option("fsid") == stray.Fs.ToString());

    private Task<bool> QueueAsync(List<Stray> orphans)
    {
        var jobs = orphans.Select(stray => new StoredJob(
            stray.File,
            stray.Fs.ToString(),
            $"delete the orphan on filesystem {stray.Fs}",
            default,
            Op
        ));
        var change = new RunnerProtocol.ChangeJobs(RunnerProtocol.Fsck, [.. jobs], []);
        return RunnerProtocol.SendAsync(Context, change, Facts.Settings.NodePatience);
    }
}
