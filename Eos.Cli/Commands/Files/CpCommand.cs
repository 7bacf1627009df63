using System.CommandLine;
using System.Globalization;
using Eos.Cli.Copying;
using Eos.Cli.Render;
using Eos.Kernel;
using TreePart = Eos.Gateway.GatewayProtocol.TreePart;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>cp</c> command, which copies files to, from or within Eos. <c>-</c> is standard input or output.
/// </summary>
internal static class CpCommand
{
    private const string Description =
        "Copy files to, from or within Eos. Symbolic links to files are followed. With -r, the copy continues "
        + "after errors, lists the skipped entries at the end and exits with a nonzero code. It skips files "
        + "that cannot be read or written, named pipes, sockets, devices and links to directories.";

    public static Command Build(Session session)
    {
        var recursive = Flag(
            "Copy directories recursively. With a trailing slash (source/), copy only the contents.",
            "-r",
            "-R",
            "--recursive"
        );
        var keep = Flag("Do not overwrite existing files (EEXIST).", "-k", "--no-overwrite");
        var preserve = Flag("Preserve modification times.", "-P", "--preserve");
        var parents = Flag("Create the target's directory if it is missing.", "-p");
        var silent = Flag("Suppress output.", "-s", "--silent");
        var noProgress = Flag("Hide the progress bar.", "-n");
        var checksums = Flag("Print the path, size and checksum of each file.", "--checksum");
        var jobs = new Option<int>("--jobs")
        {
            Description = "The number of files to copy in parallel.",
            DefaultValueFactory = _ => 8,
            HelpName = "n",
        };
        var depth = new Option<uint?>("--depth")
        {
            Description = "The maximum directory depth for -r.",
            HelpName = "n",
        };
        var atomic = Flag("Accepted for compatibility with CERN EOS; uploads are always atomic.", "--atomic");
        var streams = new Option<int>("--streams")
        {
            Description = "The number of parallel streams per download. Uploads use one stream.",
            DefaultValueFactory = _ => 1,
            HelpName = "n",
        };
        var rate = new Option<double?>("--rate") { Description = "Limit the total transfer rate.", HelpName = "MB/s" };
        var append = Flag("Append to the target. A target in Eos is rewritten in full.", "-a", "--append");
        var debug = Flag("Write debug output for each file to standard error. -d=LEVEL is also accepted.", "-d");
        var totals = Flag("Accepted for compatibility with CERN EOS; the summary is always printed.", "-S");
        var newReaders = NewReadersOption.Create();
        var places = new Argument<string[]>("source… target")
        {
            Arity = new ArgumentArity(2, 100_000),
            Description =
                "Paths under /eos/ are in Eos; all others, including file:/eos/…, are "
                + "local. Use - for standard input or output.",
        };
        var command = new Command("cp", Description)
        {
            recursive,
            keep,
            preserve,
            parents,
            silent,
            noProgress,
            checksums,
            jobs,
            depth,
            atomic,
            streams,
            rate,
            append,
            debug,
            totals,
            newReaders,
            places,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                session.Terminal.RequireLocalFiles();
                var all = parsed.GetValue(places)!.Select(session.ExpandHome).Select(TransferPath.Parse).ToList();
                Encryption.RequireNoSecret();
                foreach (var (key, value) in all.SelectMany(place => place.Query))
                    Encryption.RequireNoOption(key, value);
                await RootUrl.RequireOwnAsync(session, parsed.GetValue(places)!, cancel);
                var sources = all[..^1];
                var isOutput = all[^1].Kind == TransferPathKind.Local && LocalKinds.IsStandardOutput(all[^1].Path);
                var target = isOutput ? TransferPath.Parse("-") : all[^1];
                var quiet = parsed.GetValue(silent) || session.Options.Silent;
                if (parsed.GetValue(jobs) is < 1 or > 256)
                    throw new EosException(Errno.Invalid, "--jobs must be between 1 and 256");

                if (parsed.GetValue(streams) is < 1 or > 64)
                    throw new EosException(Errno.Invalid, "--streams must be between 1 and 64");
                if (parsed.GetValue(rate) is <= 0 or double.NaN or double.PositiveInfinity)
                    throw new EosException(Errno.Invalid, "--rate must be above 0 MB/s");
                if (parsed.GetValue(append) && parsed.GetValue(keep))
                    throw new EosException(Errno.Invalid, "-a (append) and -k (do not overwrite) cannot be combined");

                sources = await SourceExpander.ExpandAsync(session.Client, sources, cancel);
                if (parsed.GetValue(parents))
                    await MakeParentAsync(session, target, target.HasTrailingSlash || sources.Count > 1, cancel);
                var looking = new TreeProgress(session, "found");
                var heard = quiet || parsed.GetValue(noProgress) ? (Action<TreePart>?)null : looking.Report;
                var plan = await new CopyPlanner(
                    session.Client,
                    parsed.GetValue(recursive),
                    parsed.GetValue(depth),
                    heard
                ).PlanAsync(sources, target, cancel);
                looking.Clear();
                var readers = new CopyReaders(session, NewReadersOption.PolicyOf(parsed.GetValue(newReaders)));
                await readers.CheckAsync(plan.WithinEos, cancel);
                var rules = new FileCopyOptions(!parsed.GetValue(keep), parsed.GetValue(preserve))
                {
                    Streams = parsed.GetValue(streams),
                    Appends = parsed.GetValue(append),
                    Pacer = parsed.GetValue(rate) is { } max
                        ? new Pacer((ulong)Math.Max(1, max * 1e6), TimeSpan.Zero)
                        : null,
                };
                var copier = new FileCopier(session.Client, session.Terminal, rules);
                var run = new CopyRun(
                    session,
                    copier,
                    target.Kind == TransferPathKind.Stream ? 1 : parsed.GetValue(jobs)
                )
                {
                    Traces = parsed.GetValue(debug),
                };
                var tally = new CopyCounters(plan.Files.Count + plan.Skipped.Count);
                var started = TimeProvider.System.GetTimestamp();
                var work = run.RunAsync(plan, tally, parsed.GetValue(checksums) && !quiet, cancel);
                var toTerminal = target.Kind == TransferPathKind.Stream;
                if (session.ShowsProgress && !quiet && !toTerminal && !parsed.GetValue(noProgress))
                    await CopyProgress.ShowAsync(work, tally, plan.Bytes);
                else
                    await work;
                if (tally.Copied > 0)
                    readers.PrintWarnings();
                if (!quiet && !toTerminal)
                    session.Out.WriteLine(
                        Summary(session.Options.Form, tally, TimeProvider.System.GetElapsedTime(started))
                    );
                return tally.Errno;
            }
        );
        return command;
    }

    internal static string Summary(Form form, CopyCounters tally, TimeSpan elapsed)
    {
        var seconds = elapsed.TotalSeconds;
        var record = new Pairs()
            .Add("files", tally.Files)
            .Add("copied", tally.Copied)
            .Add("bytes", tally.Bytes)
            .Add("seconds", seconds)
            .Add("errc", tally.Errno);
        return form switch
        {
            Form.Json => Pairs.Envelope([record], tally.Errno),
            Form.Monitoring => record.Line(),
            _ => $"[eos-cp] copied {tally.Copied}/{tally.Files} files and {HumanSize.Format(tally.Bytes)} "
                + $"in {seconds.ToString("0.00", CultureInfo.InvariantCulture)} seconds "
                + $"with {HumanSize.Rate(tally.Bytes, elapsed)}",
        };
    }

    private static async Task MakeParentAsync(
        Session session,
        TransferPath target,
        bool isDirectory,
        CancellationToken cancel
    )
    {
        if (target.Kind == TransferPathKind.Remote)
            await session.Client.MakeDirectoryAsync(
                isDirectory ? target.Path : RemotePath.Parent(target.Path),
                parents: true,
                cancel: cancel
            );
        else if (target.Kind == TransferPathKind.Local)
            StableStorage.CreateFolder(Path.GetFullPath(isDirectory ? target.Path : Path.Combine(target.Path, "..")));
    }

    private static Option<bool> Flag(string description, string name, params string[] aliases) =>
        new(name, aliases) { Description = description };
}
