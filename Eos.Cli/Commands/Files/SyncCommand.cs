using System.CommandLine;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Cli.Sync;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;

namespace Eos.Cli.Commands;

/// <summary>The <c>sync</c> command, which makes one tree match another, copying into or out of Eos.</summary>
internal static class SyncCommand
{
    private const string Description =
        "Make a directory tree match another: between this machine and Eos, or from S3 or XRootD into Eos. Only differences are copied, with their metadata. To resume, run the command again.";

    public static Command Build(Session session)
    {
        var source = new Argument<string>("source")
        {
            Description = "A local directory, a directory under /eos/, s3://BUCKET/PREFIX or root://HOST//PATH.",
        };
        var target = new Argument<string>("target")
        {
            Description = "The target directory. It is created if it is missing.",
        };
        var delete = Flag("--delete", "After copying, remove entries that do not exist in the source.");
        var checksum = Flag("--checksum", "Compare files by checksum instead of modification time.");
        var dryRun = Flag("--dry-run", "Only list the differences.");
        var verbose = Flag("--verbose", "-v", "List each change.");
        var widen = Flag(
            "--widen",
            "Allow copies that more users can access than their source, and open existing directories."
        );
        var map = Value(
            "--map",
            "Map user and group ids using a file with lines such as 'user 1000 ann' and 'group 100 500'.",
            "file"
        );
        var jobs = new Option<int>("--jobs")
        {
            Description = "The number of files to copy in parallel. The limit for small files is four times as high.",
            DefaultValueFactory = _ => 32,
            HelpName = "n",
        };
        var endpoint = Value("--endpoint", "The URL of the S3 server. The default is AWS_ENDPOINT_URL.", "url");
        var opaqueETags = Flag(
            "--opaque-etags",
            "Accept an S3 object that does not match its ETag if two downloads are equal."
        );
        var owner = Value(
            "--owner",
            "The owner of entries copied from S3 or XRootD: a user, a team or UID:GID (root only).",
            "owner"
        );
        var exclude = new Option<string[]>("--exclude")
        {
            Description =
                "Neither copy nor remove entries that match a pattern such as '*.tmp' or '/cache/'. Can be repeated.",
            HelpName = "pattern",
        };
        var maxDelete = new Option<long?>("--max-delete")
        {
            Description = "Remove nothing, and fail, if --delete would remove more than this number of entries.",
            HelpName = "n",
        };
        var dataServers = new Option<int?>("--data-servers")
        {
            Description =
                "The number of data servers behind an XRootD redirector, which must all be up. Required for such a source.",
            HelpName = "n",
        };
        var bandwidth = Value(
            "--bwlimit",
            "Limit the total rate, in bytes per second, such as 20M. A number without a unit means KiB.",
            "rate"
        );
        var exitCode = Flag(
            "--exit-code",
            "With --dry-run, exit with 1 if anything would change, or if the copy lacks versions or locks. With --all, compare both sides and print a report."
        );
        var all = Flag(
            "--all",
            "Also copy versions, locks and settings from S3, or owners, links and ACLs from EOS (root only). The source s3:// means all buckets."
        );
        var iam = Value(
            "--iam",
            "With --all and s3://, also import the keys and policies in this result of 'mc admin cluster iam export'.",
            "file"
        );
        var acceptLoss = Flag("--accept-loss", "With --exit-code, accept that the copy lacks versions or locks.");
        var accept = new Option<string[]>("--accept")
        {
            Description =
                "With --exit-code, accept a kind of finding in the report, such as public-grants. Can be repeated.",
            HelpName = "kind",
        };
        var command = new Command("sync", Description)
        {
            source,
            target,
            delete,
            checksum,
            dryRun,
            verbose,
            widen,
            map,
            jobs,
            endpoint,
            opaqueETags,
            owner,
            exclude,
            maxDelete,
            dataServers,
            bandwidth,
            exitCode,
            all,
            iam,
            acceptLoss,
            accept,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                session.Terminal.RequireLocalFiles();
                Encryption.RequireNoSecret();
                string[] typed =
                [
                    session.ExpandHome(parsed.GetValue(source)!),
                    session.ExpandHome(parsed.GetValue(target)!),
                ];
                var to = TransferPath.Parse(typed[1]);
                var isForeign =
                    typed[0].StartsWith(S3Bucket.Scheme, StringComparison.Ordinal)
                    || (to.Kind == TransferPathKind.Remote && XRootDDirectory.IsUrl(typed[0]));
                if (isForeign && to.Kind != TransferPathKind.Remote)
                    throw new EosException(Errno.Invalid, "the target of an S3 source must be under /eos/");
                var from = isForeign ? null : TransferPath.Parse(typed[0]);
                if (
                    (from?.Kind, to.Kind)
                        is not (

                            (TransferPathKind.Local or null, TransferPathKind.Remote)
                            or
                            (TransferPathKind.Remote, TransferPathKind.Local)
                        )
                    || (from?.Query.Count ?? 0) + to.Query.Count > 0
                )
                    throw new EosException(
                        Errno.Invalid,
                        "one directory must be local and the other under /eos/, and neither may have a query string"
                    );
                if (!isForeign && (parsed.GetValue(owner) ?? parsed.GetValue(endpoint)) is not null)
                    throw new EosException(Errno.Invalid, "--owner and --endpoint apply only to S3 and XRootD sources");
                if (parsed.GetValue(opaqueETags) && !typed[0].StartsWith(S3Bucket.Scheme, StringComparison.Ordinal))
                    throw new EosException(Errno.Invalid, "--opaque-etags applies only to S3 sources");
                if (parsed.GetValue(dataServers) is not null && !(isForeign && XRootDDirectory.IsUrl(typed[0])))
                    throw new EosException(Errno.Invalid, "--data-servers applies only to XRootD sources");
                if (!OperatingSystem.IsLinux())
                    throw new EosException(Errno.NotSupported, "sync is supported only on Linux");
                if (parsed.GetValue(jobs) is < 1 or > 256)
                    throw new EosException(Errno.Invalid, "--jobs must be between 1 and 256");
                if (parsed.GetValue(maxDelete) is { } max && (max < 0 || !parsed.GetValue(delete)))
                    throw new EosException(
                        Errno.Invalid,
                        "--max-delete requires --delete and a number that is not negative"
                    );
                if (parsed.GetValue(exitCode) && !parsed.GetValue(dryRun))
                    throw new EosException(Errno.Invalid, "--exit-code requires --dry-run");
                if (parsed.GetValue(acceptLoss) && !parsed.GetValue(exitCode))
                    throw new EosException(Errno.Invalid, "--accept-loss requires --exit-code");
                if (parsed.GetValue(accept) is [_, ..] && !parsed.GetValue(exitCode))
                    throw new EosException(Errno.Invalid, "--accept requires --exit-code");
                if (parsed.GetValue(all) && !isForeign)
                    throw new EosException(Errno.Invalid, "--all requires an S3 or XRootD source");
                if (typed[0] == S3Bucket.Scheme && !parsed.GetValue(all))
                    throw new EosException(
                        Errno.Invalid,
                        $"{typed[0]}: the URL has no bucket name; use --all for all buckets"
                    );
                if (parsed.GetValue(iam) is not null && typed[0] != S3Bucket.Scheme)
                    throw new EosException(Errno.Invalid, $"--iam requires --all and the source {S3Bucket.Scheme}");

                var lines = ReadLines(parsed.GetValue(map));
                var mayNameAccounts =
                    to.Kind == TransferPathKind.Remote && (parsed.GetValue(map) ?? parsed.GetValue(owner)) is not null;
                var owners = OwnerMap.Parse(
                    lines,
                    mayNameAccounts ? await MapAccounts.ReadAsync(session.Client, cancel) : null
                );
                var options = new SyncOptions(parsed.GetValue(jobs), owners, new(parsed.GetValue(exclude) ?? []))
                {
                    Deletes = parsed.GetValue(delete),
                    MaxDelete = parsed.GetValue(maxDelete),
                    ComparesChecksums = parsed.GetValue(checksum),
                    IsDryRun = parsed.GetValue(dryRun),
                    CopiesAll = parsed.GetValue(all),
                    Checks = parsed.GetValue(all) && parsed.GetValue(exitCode),
                    Iam = parsed.GetValue(iam) is { } export ? IamExport.Read(export) : null,
                    Accepted = new([
                        .. parsed.GetValue(accept) ?? [],
                        .. parsed.GetValue(acceptLoss) ? Omissions.Losses : [],
                    ]),
                    Widens = parsed.GetValue(widen),
                    SetsOwner = parsed.GetValue(owner) is not null,
                    BytesPerSecond = ParseRate(parsed.GetValue(bandwidth)),
                };
                await RootUrl.RequireOwnAsync(session, isForeign ? typed[1..] : typed, cancel);
                var (isImport, sourceName, targetName) = (
                    to.Kind == TransferPathKind.Remote,
                    from?.Name ?? "",
                    to.Name
                );
                using var targetParent = isImport
                    ? await EosTree.OpenTargetAsync(session.Client, RemotePath.Parent(to.Path), cancel)
                    : OpenLocalParent(to.Path, out targetName);
                if (options.CopiesAll && targetParent.Creator is not null)
                    throw new EosException(Errno.NotPermitted, "only root can use --all");
                var defaultOwner = OwnerOf(parsed.GetValue(owner), owners, targetParent.Creator);
                using var sourceParent =
                    from is null
                        ? Connect(
                            typed[0],
                            parsed.GetValue(endpoint),
                            parsed.GetValue(opaqueETags),
                            new(defaultOwner, options.Widens)
                        )
                    : isImport ? OpenLocalParent(from.Path, out sourceName)
                    : new EosDirectory(new EosTree(session.Client), RemotePath.Parent(from.Path));
                var (remote, local) = isImport ? (to.Path, from?.Path) : (from!.Path, to.Path);
                if (typed[0] != S3Bucket.Scheme)
                    await Overlap.RejectAsync(session.Client, remote, sourceParent, local, options, cancel);
                if (!options.CopiesAll && sourceParent is XRootDDirectory cluster) // --all accepts only EOS.
                    await cluster.RequireAllServersAsync(parsed.GetValue(dataServers), cancel);

                using var report = new SyncReport(
                    session,
                    options.IsDryRun || parsed.GetValue(verbose),
                    options.IsDryRun
                );
                using var run = new SyncRun(options, report);
                var import = new ImportContext(session.Client, options, report, defaultOwner);
                if (options.CopiesAll)
                    await SourceImport.CopyAsync(import, sourceParent, to.Path, cancel);
                else
                    await run.RunAsync(sourceParent, sourceName, targetParent, targetName, cancel);
                if (isForeign && !options.CopiesAll)
                    await SourceImport.SurveyAsync(import, sourceParent, to.Path, cancel);
                targetParent.Flush();
                if (!isImport && report.HasChanges && !options.IsDryRun && Directory.Exists(to.Path))
                    LocalPath.Of(to.Path).Child(".").SyncFilesystem();

                return Conclude(session, report, options, parsed.GetValue(exitCode), $"{typed[0]} and {typed[1]}");
            }
        );
        return command;
    }

    /// <summary>Prints the findings and the summary, and returns the exit code.</summary>
    /// <param name="isStrict">Whether differences fail the command.</param>
    private static int Conclude(Session session, SyncReport report, SyncOptions options, bool isStrict, string subject)
    {
        var unaccepted = report.Check.FindUnaccepted(options.Accepted);
        var isLossy = isStrict && !options.Checks && unaccepted.Intersect(Omissions.Losses).Any();
        if (isLossy)
            report.Warn("the copy lacks versions or locks, or may; see --all and --accept-loss");

        var differs = isLossy || (isStrict && report.HasChanges) || (options.Checks && unaccepted.Count > 0);
        var code = report.FirstErrno == Errno.None && differs ? 1 : (int)report.FirstErrno;
        var isComplete = report is { FirstErrno: Errno.None, HasChanges: false };
        var findings = options.Checks
            ? CheckLines.OfCheck(
                report.Check,
                options.Accepted,
                subject,
                session.Clock.Now.ToDateTimeOffset(),
                isComplete
            )
            : CheckLines.OfRun(report.Check);
        if (!session.Options.Silent)
            report.PrintSummary(findings, code);
        return code;
    }

    private static ISyncSource Connect(string url, string? endpoint, bool opaqueETags, DefaultEntryFactory entries) =>
        XRootDDirectory.IsUrl(url)
            ? XRootDDirectory.Connect(url, entries)
            : S3Directory.Connect(url, endpoint, opaqueETags, entries);

    /// <param name="creator">The caller's uid and gid, or null if the caller is root.</param>
    private static Owner OwnerOf(string? given, OwnerMap owners, Owner? creator) =>
        given switch
        {
            null => creator ?? default,
            _ when creator is not null => throw new EosException(Errno.NotPermitted, "only root can use --owner"),
            _ => owners.ParseOwner(given)
                ?? throw new EosException(
                    Errno.Invalid,
                    "--owner must be a user, a team or a numeric uid:gid, such as 1000:100"
                ),
        };

    private static string[] ReadLines(string? file)
    {
        try
        {
            return file is null ? [] : File.ReadAllLines(file);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw Failure.FromLocal(file!, problem);
        }
    }

    /// <summary>Parses <c>--bwlimit</c>. A plain number is in KiB, as with rsync and rclone.</summary>
    private static ulong ParseRate(string? text) =>
        text is null
            ? 0
            : ByteCount.Parse(text is [.., >= '0' and <= '9'] ? $"{text}KiB" : text)
                ?? throw new EosException(
                    Errno.Invalid,
                    $"--bwlimit must be a rate such as 500K or 20M, but is '{text}'"
                );

    /// <summary>Opens the directory that contains the root of a local tree, which may be a symbolic link.</summary>
    private static ISyncDirectory OpenLocalParent(string typed, out string name)
    {
        if (typed.Length == 0)
            throw new EosException(Errno.NoEntry, "the path must not be empty");
        var path = Path.GetFullPath(typed);
        name = Directory.Exists(path) ? "." : Path.GetFileName(path);
        return LocalDirectory.Open(name == "." ? path : Path.GetDirectoryName(path)!);
    }
}
