using System.Collections.Immutable;
using System.CommandLine;
using System.Globalization;
using Eos.Api;
using Eos.Cli.Render;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>The <c>file</c> subcommands that check, create, move and remove the replicas of a file.</summary>
internal static class ReplicaCommands
{
    public static IEnumerable<Command> All(Session session) =>
        [
            Adjust(session),
            Verify(session),
            Check(session),
            Drop(session),
            Copy(session, "replicate", "Copy a replica to another filesystem.", moves: false),
            Copy(session, "move", "Move a replica to another filesystem.", moves: true),
            Layout(session),
        ];

    private static Command Adjust(Session session)
    {
        var path = new Argument<string>("path");
        var keepsAll = Flag("--nodrop", "Only create missing replicas.");
        var excluded = new Option<uint[]>("--exclude-fs")
        {
            Description = "Do not place replicas on this filesystem.",
            HelpName = "fsid",
            AllowMultipleArgumentsPerToken = false,
        };
        var recursive = Flag("-r", "--recursive", "Process all files in a directory tree.");
        var command = new Command("adjustreplica", "Create missing replicas, and remove surplus and lost ones.")
        {
            recursive,
            path,
            keepsAll,
            excluded,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                ImmutableArray<FsId> without = [.. (parsed.GetValue(excluded) ?? []).Select(id => new FsId(id))];
                var target = session.Path(parsed.GetValue(path)!);
                if (parsed.GetValue(recursive))
                    return await FindAction.EachFileAsync(
                        session,
                        target,
                        async (row, token) =>
                            Lines(
                                await session.Client.AdjustReplicasAsync(
                                    row.Path,
                                    parsed.GetValue(keepsAll),
                                    without,
                                    token
                                )
                            ),
                        cancel
                    );
                Print(
                    session,
                    await session.Client.AdjustReplicasAsync(target, parsed.GetValue(keepsAll), without, cancel)
                );
                return 0;
            }
        );
        return command;
    }

    private static Command Verify(Session session)
    {
        var path = new Argument<string>("path");
        var fs = new Argument<uint?>("fsid") { Arity = ArgumentArity.ZeroOrOne };
        var checksum = Flag("-checksum", "Accepted for compatibility with CERN EOS; all data is read by default.");
        var resync = Flag("-resync", "Only check that the replicas exist.");
        var commits = new (Option<bool> Option, FstProtocol.Correction What)[]
        {
            (
                new("-commitchecksum") { Description = "Update the namespace with the checksum of the data on disk." },
                FstProtocol.Correction.Checksum
            ),
            (
                new("-commitsize") { Description = "Update the namespace with the size of the data on disk." },
                FstProtocol.Correction.Size
            ),
            (
                new("-commitfmd") { Description = "Rebuild the replica's local metadata from the data on disk." },
                FstProtocol.Correction.Record
            ),
        };
        var rate = new Option<uint?>("-rate") { Description = "Limit the read rate.", HelpName = "MB/s" };
        var command = new Command("verify", "Verify and repair the replicas of a file.")
        {
            path,
            fs,
            checksum,
            resync,
            rate,
        };
        foreach (var (option, _) in commits)
            command.Add(option);
        command.SetAction(
            async (parsed, cancel) =>
            {
                var corrects = commits
                    .Where(c => parsed.GetValue(c.Option))
                    .Aggregate(FstProtocol.Correction.None, (all, c) => all | c.What);
                if (corrects != 0 && parsed.GetValue(resync))
                    throw new EosException(
                        Errno.Invalid,
                        "file verify: -resync reads no data, so it cannot be combined with the -commit options"
                    );
                var only = parsed.GetValue(fs) is { } id ? new FsId(id) : default(FsId?);
                var work = await session.Client.VerifyReplicasAsync(
                    session.Path(parsed.GetValue(path)!),
                    only,
                    parsed.GetValue(resync),
                    corrects,
                    (parsed.GetValue(rate) ?? 0) * 1_000_000UL,
                    cancel
                );
                Print(session, work);
                return work.Any(one => one.Unfinished is not null) ? (int)Errno.InputOutput : 0;
            }
        );
        return command;
    }

    private static Command Copy(Session session, string verb, string description, bool moves)
    {
        var path = new Argument<string>("path");
        var source = new Argument<uint>("fsid1");
        var target = new Argument<uint>("fsid2");
        var command = new Command(verb, description) { path, source, target };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var from = new FsId(parsed.GetValue(source));
                var to = new FsId(parsed.GetValue(target));
                Print(
                    session,
                    await session.Client.CopyReplicaAsync(session.Path(parsed.GetValue(path)!), from, to, moves, cancel)
                );
                return 0;
            }
        );
        return command;
    }

    private static Command Layout(Session session)
    {
        var path = new Argument<string>("path");
        var stripes = new Option<int?>("-stripes") { Description = "The number of replicas.", HelpName = "n" };
        var type = new Option<string?>("-type") { Description = "A hexadecimal layout id.", HelpName = "hex" };
        var checksum = new Option<string?>("-checksum") { Description = "The checksum type.", HelpName = "type" };
        var command = new Command(
            "layout",
            "Change the layout of a file. Run `file adjustreplica` afterward to create or remove replicas."
        )
        {
            path,
            stripes,
            type,
            checksum,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var count = parsed.GetValue(stripes);
                var hex = parsed.GetValue(type);
                var name = parsed.GetValue(checksum);
                if (count is null && hex is null && name is null)
                    throw new EosException(Errno.Invalid, "file layout needs -stripes, -type or -checksum");
                LayoutId? layout =
                    hex is null ? null
                    : uint.TryParse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id)
                        ? new LayoutId(id)
                    : throw new EosException(Errno.Invalid, $"'{hex}' is not a hexadecimal layout id");
                ChecksumType? sum =
                    name is null ? null
                    : ChecksumNames.TryParse(name, out var known) ? known
                    : throw new EosException(Errno.Invalid, $"unknown checksum '{name}'");
                var target = session.Path(parsed.GetValue(path)!);
                await session.Client.ChangeLayoutAsync(target, count, layout, sum, cancel);
                session.Out.WriteLine($"success: changed the layout of '{target}'");
                return 0;
            }
        );
        return command;
    }

    private static Command Check(Session session)
    {
        var path = new Argument<string>("path");
        var tags = new Argument<string?>("tags")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description =
                "The properties to compare: %size%checksum%nrep. %output prints only "
                + "mismatches; %silent suppresses output.",
        };
        var command = new Command("check", "Compare all replicas with the namespace. Fails with EFAULT on a mismatch.")
        {
            path,
            tags,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var wants = CheckTags.Parse(parsed.GetValue(tags));
                var target = session.Path(parsed.GetValue(path)!);
                var (file, states) = await ReadOneVersionAsync(session.Client, target, wants, cancel);
                var wrong = states.Count(s => !MatchesNamespace(file, s, wants));
                var wanted =
                    states.Length == file.WantedCopies && file.WantedCopies > 0
                        ? file.WantedCopies
                        : file.File.Content.Layout.Stripes;
                var differs = wrong > 0 || (wants.Count && states.Length != wanted);
                if (!wants.Silent && (differs || !wants.OnlyErrors))
                    foreach (var line in Lines(file, states))
                        session.Out.WriteLine(line);
                if (differs)
                    throw new EosException(
                        Errno.Fault,
                        $"{target}: {states.Length - wrong} of {wanted} replicas match the namespace"
                    );
                return 0;
            }
        );
        return command;
    }

    /// <summary>Reads a file's record and its replicas' states, and tries again if a write came between.</summary>
    /// <exception cref="EosException">EBUSY if a writer may be the reason why they differ.</exception>
    private static async Task<(FileInformation File, ImmutableArray<ReplicaState> States)> ReadOneVersionAsync(
        EosClient client,
        string path,
        CheckTags tags,
        CancellationToken cancel
    )
    {
        const int maxAttempts = 3;
        var file = await ReadRecordAsync();
        for (var attempt = 0; attempt < maxAttempts; attempt++)
        {
            var states = await client.CheckReplicasAsync(file, cancel);
            if (states.All(state => MatchesNamespace(file, state, tags)))
                return (file, states);

            var before = file;
            file = await ReadRecordAsync();
            var hasChanged = file.File.Open != before.File.Open;

            // A writer explains another size or checksum, but not a replica that can't be read.
            var mayBeAhead = file.IsBeingWritten && states.All(state => state.Problem is null);
            if (!hasChanged && !mayBeAhead)
                return (before, states);
        }

        throw new EosException(
            Errno.Busy,
            $"{path} is being written, so its replicas can't be compared now; try again when it is closed"
        );

        async Task<FileInformation> ReadRecordAsync() =>
            await client.InfoAsync(path, cancel) as FileInformation
            ?? throw new EosException(Errno.IsADirectory, $"{path} is a directory");
    }

    private static Command Drop(Session session)
    {
        var path = new Argument<string>("path");
        var fs = new Argument<uint>("fsid");
        var force = Flag(
            "-f",
            "Unregister the replica immediately, even if it is the last one. The data remains on the disk."
        );
        var command = new Command("drop", "Remove a replica from a filesystem.") { path, fs, force };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var id = new FsId(parsed.GetValue(fs));
                var target = session.Path(parsed.GetValue(path)!);
                if (parsed.GetValue(force))
                    await session.Client.TagAsync(target, id, PlaceTag.Remove, cancel);
                else
                    await session.Client.DropReplicaAsync(target, id, cancel);
                session.Out.WriteLine($"success: dropped stripe on fs={id}");
                return 0;
            }
        );
        return command;
    }

    private static void Print(Session session, IEnumerable<ReplicaWork> work)
    {
        foreach (var line in Lines(work))
            session.Out.WriteLine(line);
        foreach (var job in work.Select(one => one.Job).OfType<string>().Distinct())
            session.Out.WriteLine($"info: not done yet; 'eos service queue {job}' lists the job until it finishes");
        foreach (var one in work.Where(one => one.Unfinished is not null))
            session.Out.WriteLine($"info: not done on fsid={one.Fs}: {one.Unfinished}");
    }

    private static IEnumerable<string> Lines(IEnumerable<ReplicaWork> work) =>
        work.Select(one =>
            one.Deed switch
            {
                ReplicaDeed.Make => $"success: scheduled replication from source fs={one.Source} => target fs={one.Fs}",
                ReplicaDeed.Move => $"success: scheduled move from source fs={one.Source} => target fs={one.Fs}",
                ReplicaDeed.Drop => $"success: dropping replica on fsid={one.Fs}",
                _ => $"success: sending verify to fsid={one.Fs}",
            }
        );

    private static IEnumerable<string> Lines(FileInformation info, IEnumerable<ReplicaState> states)
    {
        var file = info.File;
        var content = info.File.Content;
        yield return string.Create(
            CultureInfo.InvariantCulture,
            $"path=\"{info.Path}\" fxid=\"{file.Id}\" size=\"{content.Size}\" nrep=\"{content.Locations.Length}\" "
                + $"checksumtype=\"{content.Checksum.Type.Name()}\" checksum=\"{content.Checksum.Hex}\""
        );
        foreach (var (state, i) in states.Select((state, i) => (state, i)))
        {
            var view = FileFields.View(info, state.Fs);
            var place = view is null ? "unknown" : $"{view.Report.Identity.Host}:{view.Report.Identity.Port}";
            yield return string.Create(
                CultureInfo.InvariantCulture,
                $"nrep=\"{i:00}\" fsid=\"{state.Fs}\" host=\"{place}\" fstpath=\"{(view is null ? "" : FileFields.PhysicalPath(view, file.Id, [state]))}\" size=\"{state.Size}\" checksum=\"{state.Checksum.Hex}\" status=\"{state.Problem?.Text ?? (MatchesNamespace(info, state, CheckTags.All) ? "ok" : "differs")}\""
            );
        }
    }

    private static bool MatchesNamespace(FileInformation file, ReplicaState state, CheckTags tags) =>
        state.Problem is null
        && (!tags.Size || state.IsStripe || state.Size == file.File.Content.Size)
        && (!tags.Checksum || state.Checksum.Hex.Length == 0 || state.Checksum == file.File.Content.Checksum);

    /// <summary>The tags that select what <c>file check</c> compares and prints.</summary>
    private sealed record CheckTags(bool Size, bool Checksum, bool Count, bool OnlyErrors, bool Silent)
    {
        public static readonly CheckTags All = new(true, true, true, false, false);

        public static CheckTags Parse(string? text)
        {
            if (text is null)
                return All;
            if (!text.StartsWith('%'))
                throw new EosException(Errno.Invalid, $"'{text}' is not a list of tags such as %size%checksum%nrep");
            var args = text.Split('%', StringSplitOptions.RemoveEmptyEntries);
            if (
                args.FirstOrDefault(w =>
                    w is not ("size" or "checksum" or "nrep" or "output" or "silent" or "force")
                ) is
                { } unknown
            )
                throw new EosException(Errno.Invalid, $"unknown tag %{unknown}");
            var isAll = !args.Any(w => w is "size" or "checksum" or "nrep");
            return new(
                isAll || args.Contains("size"),
                isAll || args.Contains("checksum"),
                isAll || args.Contains("nrep"),
                args.Contains("output"),
                args.Contains("silent")
            );
        }
    }
}
