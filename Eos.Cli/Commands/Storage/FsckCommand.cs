using System.Collections.Immutable;
using System.CommandLine;
using Eos.Cli;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>The <c>fsck</c> commands, which report and repair inconsistencies using EOS's error categories.</summary>
internal static class FsckCommand
{
    public static Command Build(Session session) =>
        new("fsck", "Check consistency between the filesystems and the namespace.")
        {
            Statistics(session),
            Reports.Verb(
                session,
                "fsck",
                "config",
                "Change an fsck setting.",
                [
                    new Argument<string>("key")
                    {
                        Description = "collect, repair, or any other setting listed by `service status fsck`.",
                    },
                    new Argument<string>("value") { Description = "The new value." },
                ]
            ),
            Report(session),
            Repair(session),
            CleanOrphans(session),
        };

    private static Command Statistics(Session session)
    {
        var command = new Command("stat", "Show the fsck settings and the number of replicas in each error category.");
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var report = await session.Client.AdministerAsync("fsck", "stat", [], null, cancel);
            var counts = new SortedDictionary<string, ulong>(StringComparer.Ordinal);
            await foreach (var file in ListErrorsAsync(session, cancel))
            {
                foreach (var (_, tag) in FaultsOf(file))
                    counts[tag] = counts.GetValueOrDefault(tag) + 1;
            }

            var pairs = counts
                .Aggregate(report.Records[0], (record, count) => record.Add(count.Key, count.Value))
                .Pairs;
            ImmutableArray<AdminRecord> records =
                form == Form.Json ? [new AdminRecord(pairs)] : [.. pairs.Select(pair => new AdminRecord([pair]))];
            Reports.Print(
                session,
                form,
                report with
                {
                    Records = records,
                    Lines = [.. report.Lines, .. counts.Select(count => $"{count.Key, -30} : {count.Value}")],
                }
            );
            return 0;
        });
        return command;
    }

    private static Command Report(Session session)
    {
        var byFilesystem = Flag("-a", "Print one line per filesystem.");
        var ids = Flag("-i", "Include file ids.");
        var paths = Flag("-l", "Include file paths.");
        var only = new Option<string[]>("--error")
        {
            Description = "Report only these error categories.",
            HelpName = "tag",
            AllowMultipleArgumentsPerToken = true,
        };
        var command = new Command("report", "List inconsistencies by category.") { byFilesystem, ids, paths, only };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var wanted = parsed.GetValue(only) ?? [];
            List<(string Tag, string Fs, string Fxid, string Path)> faults = [];
            await foreach (var file in ListErrorsAsync(session, cancel))
            {
                var path = parsed.GetValue(paths) ? file.ValueOf("path") : "";
                faults.AddRange(
                    FaultsOf(file)
                        .Where(fault => wanted.Length == 0 || wanted.Contains(fault.Tag))
                        .Select(fault =>
                            (fault.Tag, parsed.GetValue(byFilesystem) ? fault.Fs : "", file.ValueOf("fxid"), path)
                        )
                );
            }

            var rows = faults
                .Distinct()
                .GroupBy(fault => (fault.Tag, fault.Fs), fault => (fault.Fxid, fault.Path))
                .OrderBy(row => row.Key);
            Printing.Rows(
                session,
                form == Form.Json ? form : Form.Monitoring,
                rows.Select(row => RowOf(row.Key.Tag, row.Key.Fs, [.. row], parsed.GetValue(ids)))
            );
            return 0;
        });
        return command;
    }

    private static Pairs RowOf(string tag, string fs, List<(string Fxid, string Path)> files, bool withIds)
    {
        var row = new Pairs().Add("timestamp", SystemClock.Instance.Now.Seconds);
        row = (fs.Length > 0 ? row.AddNumber("fsid", fs) : row).AddQuoted("tag", tag).Add("count", files.Count);
        row = withIds ? row.Add("fxid", string.Join(',', files.Select(file => file.Fxid))) : row;
        return files[0].Path.Length > 0 ? row.AddQuoted("lfn", string.Join(',', files.Select(file => file.Path))) : row;
    }

    /// <summary>Returns the errors of a file. Errors that affect the whole file have filesystem id 0.</summary>
    private static IEnumerable<(string Fs, string Tag)> FaultsOf(AdminRecord file)
    {
        foreach (
            var fault in file.ValueOf("faults")
                .Split(',', StringSplitOptions.RemoveEmptyEntries)
                .Select(fault => fault.Split(':'))
        )
            yield return (fault[0], fault[1]);
        if (file.ValueOf("nrep") != file.ValueOf("nstripes"))
            yield return ("0", file.ValueOf("nrep") == "0" ? "zero_replica" : "rep_diff_n");
        if (file.ValueOf("state") == "offline")
            yield return ("0", "file_offline");
    }

    private static Command Repair(Session session)
    {
        var fxid = new Option<string>("--fxid")
        {
            Description = "The hexadecimal id of the file.",
            HelpName = "fxid",
            Required = true,
        };
        var returns = Flag("--async", "Do not wait for the result.");
        var command = new Command("repair", "Verify all replicas of a file and repair it to match its layout.")
        {
            fxid,
            returns,
            Value("--fsid", "Accepted for compatibility with CERN EOS; all replicas are read."),
            Value("--error", "Accepted for compatibility with CERN EOS; all categories are repaired."),
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var job = (
                    await session.Client.AdministerAsync("fsck", "repair", [parsed.GetValue(fxid)!], null, cancel)
                ).Records[0];
                if (!parsed.GetValue(returns))
                    await ServiceCommand.WaitAsync(session, "repair", job.ValueOf("fxid"), cancel);
                session.Out.WriteLine(
                    parsed.GetValue(returns) ? "msg=\"repair job submitted\"" : "msg=\"repair successful\""
                );
                return 0;
            }
        );
        return command;
    }

    private static Command CleanOrphans(Session session)
    {
        var only = new Option<uint?>("--fsid") { Description = "Delete orphans only on this filesystem." };
        var command = new Command("clean_orphans", "Delete orphaned replicas (orphans_n in the fsck report).") { only };
        command.SetAction(
            async (parsed, cancel) =>
            {
                KeyValuePair<string, string>[] options = parsed.GetValue(only) is { } fs ? [new("fsid", $"{fs}")] : [];
                var count = await Reports
                    .PagesAsync(session, "fsck", "clean_orphans", options, cancel)
                    .CountAsync(cancel);
                session.Out.WriteLine($"success: scheduled the deletion of {count} orphans");
                if (count > 0)
                    session.Out.WriteLine("info: 'eos service queue fsck' lists the unfinished jobs");
                return 0;
            }
        );
        return command;
    }

    private static IAsyncEnumerable<AdminRecord> ListErrorsAsync(Session session, CancellationToken cancel) =>
        HealthCommand.UnhealthyAsync(session, cancel).Concat(Reports.PagesAsync(session, "fsck", "strays", [], cancel));
}
