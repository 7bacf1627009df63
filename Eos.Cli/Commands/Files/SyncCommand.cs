using System.CommandLine;
using System.Globalization;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Cli.Sync;
using Eos.Kernel;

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
        var delete = new Option<bool>("--delete") { Description = "Remove entries that do not exist in the source." };
        var checksum = new Option<bool>("--checksum")
        {
            Description = "Compare files by checksum instead of modification time.",
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Only list the differences." };
        var verbose = new Option<bool>("--verbose", "-v") { Description = "List each change." };
        var widen = new Option<bool>("--widen")
        {
            Description = "Also copy entries that more users could access in the target than in the source.",
        };
        var map = new Option<string>("--map")
        {
            Description =
                "Map user and group ids using a file with lines such as 'user 1000 5001' and 'group 100 500'.",
            HelpName = "file",
        };
        var jobs = new Option<int>("--jobs")
        {
            Description = "The number of files to copy in parallel. The limit for small files is four times as high.",
            DefaultValueFactory = _ => 32,
            HelpName = "n",
        };
        var endpoint = new Option<string>("--endpoint")
        {
            Description = "The URL of the S3 server. The default is AWS_ENDPOINT_URL.",
            HelpName = "url",
        };
        var owner = new Option<string>("--owner")
        {
            Description = "The owner of entries copied from S3 or XRootD (root only).",
            HelpName = "uid:gid",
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
            owner,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                session.Terminal.RequireLocalFiles();
                Encryption.RequireNoSecret();
                string[] typed = [parsed.GetValue(source)!, parsed.GetValue(target)!];
                var to = TransferPath.Parse(typed[1]);
                var isForeign =
                    to.Kind == TransferPathKind.Remote
                    && (
                        typed[0].StartsWith(S3Directory.Scheme, StringComparison.Ordinal)
                        || XRootDDirectory.IsUrl(typed[0])
                    );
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
                if (!OperatingSystem.IsLinux())
                    throw new EosException(Errno.NotSupported, "sync is supported only on Linux");
                if (parsed.GetValue(jobs) is < 1 or > 256)
                    throw new EosException(Errno.Invalid, "--jobs must be between 1 and 256");

                var options = new SyncOptions(parsed.GetValue(jobs), OwnerMap.Parse(ReadLines(parsed.GetValue(map))))
                {
                    Deletes = parsed.GetValue(delete),
                    ComparesChecksums = parsed.GetValue(checksum),
                    IsDryRun = parsed.GetValue(dryRun),
                    Widens = parsed.GetValue(widen),
                };
                await RootUrl.RequireOwnAsync(session, isForeign ? typed[1..] : typed, cancel);
                var creator = to.Kind == TransferPathKind.Remote ? await FindCreatorAsync(session, cancel) : null;
                var sourceName = "";
                using var sourceParent = from is null
                    ? Connect(
                        typed[0],
                        parsed.GetValue(endpoint),
                        new(OwnerOf(parsed.GetValue(owner), creator), options.Widens)
                    )
                    : OpenParent(session, from, null, out sourceName);
                using var targetParent = OpenParent(session, to, creator, out var targetName);
                using var report = new SyncReport(session, options.IsDryRun || parsed.GetValue(verbose));
                using var run = new SyncRun(options, report);
                await run.RunAsync(sourceParent, sourceName, targetParent, targetName, cancel);
                targetParent.Flush();
                if (
                    to.Kind == TransferPathKind.Local
                    && report.HasChanges
                    && !options.IsDryRun
                    && Directory.Exists(to.Path)
                )
                    LocalPath.Of(to.Path).Child(".").SyncFilesystem();
                if (!session.Options.Silent)
                    report.PrintSummary();
                return (int)report.FirstErrno;
            }
        );
        return command;
    }

    private static ISyncSource Connect(string url, string? endpoint, DefaultEntryFactory bare) =>
        XRootDDirectory.IsUrl(url) ? XRootDDirectory.Connect(url, bare) : S3Directory.Connect(url, endpoint, bare);

    /// <param name="creator">The caller's uid and gid, or null if the caller is root.</param>
    private static Owner OwnerOf(string? given, Owner? creator) =>
        given?.Split(':') switch
        {
            null => creator ?? default,
            _ when creator is not null => throw new EosException(Errno.NotPermitted, "only root can use --owner"),
            [var user, var group]
                when uint.TryParse(user, NumberStyles.None, CultureInfo.InvariantCulture, out var uid)
                    && uint.TryParse(group, NumberStyles.None, CultureInfo.InvariantCulture, out var gid) => new(
                uid,
                gid
            ),
            _ => throw new EosException(Errno.Invalid, "--owner must be a numeric uid:gid, such as 1000:100"),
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

    /// <summary>Returns the caller's uid and gid, or null if the caller is root.</summary>
    private static async Task<Owner?> FindCreatorAsync(Session session, CancellationToken cancel)
    {
        if (
            Levels.RequireAccounts((int)(await session.Client.VersionAsync(cancel)).Format, "sync into Eos") is
            { } early
        )
            throw early.ToException();

        var who = (await session.Client.AdministerAsync("whoami", "", [], cancel: cancel)).Records[0];
        return IdOf("uid") == 0 ? null : new Owner(IdOf("uid"), IdOf("gid"));

        uint IdOf(string key) => uint.Parse(who[key]!, CultureInfo.InvariantCulture);
    }

    /// <summary>Opens the directory that contains the root of a tree. A local root may be a symbolic link.</summary>
    private static ISyncDirectory OpenParent(Session session, TransferPath top, Owner? creator, out string name)
    {
        if (top.Kind == TransferPathKind.Remote)
        {
            name = top.Name;
            return new EosDirectory(session.Client, RemotePath.Parent(top.Path), creator);
        }

        if (top.Path.Length == 0)
            throw new EosException(Errno.NoEntry, "the path must not be empty");
        var path = Path.GetFullPath(top.Path);
        name = Directory.Exists(path) ? "." : Path.GetFileName(path);
        return LocalDirectory.Open(name == "." ? path : Path.GetDirectoryName(path)!);
    }
}
