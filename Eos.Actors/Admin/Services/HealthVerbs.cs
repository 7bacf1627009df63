using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>health</c>, which reports problems and lists the affected files.</summary>
internal static class HealthVerbs
{
    public static readonly AdminVerb[] All =
    [
        .. from section in new[] { "", "all", "nodes", "drain", "placement" }
        select new AdminVerb("health", section, AdminRight.Administrator, f =>
            Run(facts => new SummaryOperation(f, facts))
        ),
        new("health", "files", AdminRight.Administrator, f => Run(facts => new DegradedListOperation(f, facts))),
    ];

    private sealed class SummaryOperation(AdminFacts admin, OperationFacts facts)
        : Operation(admin.Request.Head, admin.Who, facts)
    {
        protected override async Task<IFinal> RunAsync()
        {
            var answer = await new HealthOperation(admin.Request.Head, Facts).RunAsync(Context);
            var section = admin.Request.Verb;
            if (answer is HealthReport counted && section is "" or "all")
                answer = await new DegradedFileHealth(counted, admin.Request.Head, Facts).RunAsync(Context);
            if (answer is not HealthReport report)
                return answer;

            var groups =
                admin.Has("a") && section is "" or "all" or "placement" ? SpaceHealth.Groups(Facts.Places) : [];
            var advice = section is "" or "all" or "placement" ? GroupAdvice.Lines(admin.View) : [];
            var progress = CopyProgress
                .Of(report)
                .Where(one => section is "" or "all" || section == one.Work)
                .Select(one => one.Line);
            if (section is "" or "all")
                return new Report(
                    Op,
                    [.. report.Records, .. groups],
                    [.. report.Lines, .. progress, .. advice, report.ToleranceLine, .. SiteVerbs.HealthLines(report)]
                );

            report = report with { Problems = report.Problems.RemoveAll(problem => problem.Section != section) };
            return new Report(Op, [.. report.Records, .. groups], [.. report.Lines, .. progress, .. advice]);
        }
    }

    /// <summary>
    /// Lists one page of unhealthy files. The only output line is the <c>--after</c> value for the next page, if any.
    /// <c>--incomplete</c> lists only files that were written with too few copies.
    /// </summary>
    private sealed class DegradedListOperation(AdminFacts admin, OperationFacts facts)
        : Operation(admin.Request.Head, admin.Who, facts)
    {
        /// <summary>The max number of characters per page, so that it fits in a message.</summary>
        private const int MaxPageChars = 40_000;

        private readonly Dictionary<DirectoryId, EosPath?> _paths = [];

        protected override async Task<IFinal> RunAsync()
        {
            var places = Facts.Places;
            var isTracker = admin.Has("incomplete");
            List<FileSource> sources = isTracker
                ? [FileSource.Incomplete]
                : [.. DegradedFiles.Sources(await HealthOperation.ReadAbsentAsync(Context, places))];
            if (
                admin.Option("after").Split('/') is not [var name, var hex, var count]
                || !Digits.TryParse(count, out int skipped)
                || hex.Length % 2 != 0
                || !hex.All(char.IsAsciiHexDigit)
            )
                (name, hex, skipped) = (DegradedFiles.NameOf(sources[0]), "", 0);

            var at = sources.FindIndex(source => DegradedFiles.NameOf(source) == name);
            if (at < 0)
                return Refuse(Errno.TryAgain, "a filesystem came back online during the listing; list the files again");

            var page = (SourcePage)
                await new SourceReader(sources[at], Convert.FromHexString(hex), admin.Request.Head, Facts).RunAsync(
                    Context
                );
            var services = page.Items.IsEmpty ? [] : await ServiceRows.ReadServicesAsync(Context) ?? [];
            var records = new List<AdminRecord>();
            var room = MaxPageChars;
            for (; skipped < page.Items.Length && room > 0; skipped++)
            {
                if (
                    DegradedFiles.HealthOf(isTracker ? null : sources[at], page.Items[skipped], places)
                    is not { } health
                )
                    continue;
                var record = await RecordOfAsync(page.Items[skipped], health);
                var failure = DegradedFileHealth.FindFailure(services, page.Items[skipped].File);
                records.Add(
                    health.State == FileState.Degraded && failure is not null ? record.Add("failure", failure) : record
                );
                room -= records[^1].Pairs.Sum(pair => pair.Key.Length + pair.Value.Length);
            }

            if (skipped < page.Items.Length)
                return new Report(Op, [.. records], [$"{name}/{hex}/{skipped}"]);
            if (page.Next is { } next)
                return new Report(Op, [.. records], [$"{name}/{Convert.ToHexString(next)}/0"]);
            return new Report(
                Op,
                [.. records],
                at + 1 < sources.Count ? [$"{DegradedFiles.NameOf(sources[at + 1])}//0"] : []
            );
        }

        private async Task<AdminRecord> RecordOfAsync(SourceItem item, FileHealth health)
        {
            if (!_paths.TryGetValue(item.Directory, out var directory))
                _paths[item.Directory] = directory = await AscendAsync(item.Directory, new Stack<string>());

            var faults = health
                .Bad.Select(place => new Finding(place.Fs, place.Fault))
                .Concat(health.Offline.Concat(health.Dead).Select(place => new Finding(place.Fs, CopyFault.Offline)));
            var record = AdminRecord
                .Empty.Add("state", DegradedFiles.StateName(health.State))
                .Add("fxid", item.File.ToString())
                .Add("good", (ulong)health.Good.Length)
                .Add("nrep", (ulong)health.All.Count())
                .Add("lid", health.Layout.ToString())
                .Add("nstripes", (ulong)health.Layout.Stripes)
                .Add("faults", string.Join(',', faults.Select(found => $"{found.Fs}:{found.Tag}")))
                .Add("path", directory?.Child(item.Entry!.Name).ToString() ?? item.Entry!.Name);
            var old = await new TreeSnapshotCheck(Facts, Context).FindOldPathAsync(item.Directory, item.Entry!.Name);
            return old is null ? record : record.Add("old-path", old);
        }
    }
}
