using System.CommandLine;
using System.Globalization;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Cli.Render;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>file version</c>, <c>file versions</c> and <c>file purge</c> commands, which manage file versions.
/// </summary>
internal static class VersionsCommand
{
    public static IEnumerable<Command> All(Session session) => [Version(session), Versions(session), Purge(session)];

    /// <summary>Builds <c>file version</c>, which rewrites the file through this process to create a version.</summary>
    private static Command Version(Session session)
    {
        var path = new Argument<string>("path");
        var keep = new Argument<int?>("n")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "The number of versions to keep (default: all).",
        };
        var command = new Command("version", "Save the current contents of a file as a version.") { path, keep };
        command.SetAction(
            async (parsed, cancel) =>
            {
                if (parsed.GetValue(keep) is <= 0)
                    throw new EosException(Errno.Invalid, "the number of versions to keep must be at least 1");
                await session.Client.StatForCopyAsync(session.Path(parsed.GetValue(path)!), null, cancel);
                if (
                    await session.Client.InfoAsync(session.Path(parsed.GetValue(path)!), cancel)
                    is not FileInformation file
                )
                    throw new EosException(Errno.IsADirectory, $"{parsed.GetValue(path)} is a directory");
                var count = (parsed.GetValue(keep) ?? HiddenNames.AllVersions).ToString(CultureInfo.InvariantCulture);
                var source = new TransferPath(TransferPathKind.Remote, file.Path, false);
                var target = source with { Query = NoOptions.SetItem("eos.versioning", count) };
                var content = file.File.Content;
                if (content.Size == 0)
                    await session.Client.PutAsync(
                        file.Path,
                        Stream.Null,
                        new PutOptions(0) { Query = target.Query },
                        cancel: cancel
                    );
                else
                    await new FileCopier(
                        session.Client,
                        session.Terminal,
                        new FileCopyOptions(Overwrite: true, PreserveTimes: false)
                    ).CopyAsync(
                        new FileCopy(source, target, (long)content.Size, content.Checksum, null),
                        new Progress<long>(),
                        cancel
                    );
                session.Out.WriteLine(
                    $"info: created new version of '{file.Path}'{(parsed.GetValue(keep) is { } n ? $" keeping {n} versions" : "")}"
                );
                return 0;
            }
        );
        return command;
    }

    private static Command Versions(Session session)
    {
        var path = new Argument<string>("path");
        var grab = new Argument<string?>("version")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "The version to restore. The current contents are saved as a new version.",
        };
        var command = new Command("versions", "List the versions of a file, or restore one.") { path, grab };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            if (
                await session.Client.InfoAsync(session.Path(parsed.GetValue(path)!), cancel) is not FileInformation file
            )
                throw new EosException(Errno.IsADirectory, $"{parsed.GetValue(path)} is a directory");
            if (parsed.GetValue(grab) is { } version)
            {
                Reports.Print(
                    session,
                    form,
                    await session.Client.AdministerAsync("file", "grab", [file.Path, version], cancel: cancel)
                );
                return 0;
            }
            var directory = RemotePath.Join(
                RemotePath.Parent(file.Path),
                HiddenNames.VersionsOf(RemotePath.Name(file.Path))
            );
            var style = new ListingStyle(
                Long: true,
                Inode: false,
                Checksum: false,
                NumericIds: false,
                HumanSizes: false,
                Classify: false
            );
            var now = Instant.From(TimeProvider.System.GetUtcNow());
            var rows = new List<Pairs>();
            try
            {
                await foreach (var entry in session.Client.ListAsync(directory, detailed: true, cancel))
                {
                    if (form == Form.Human)
                        session.Out.WriteLine(EntryText.Line(entry, style, session.Names, now, TimeZoneInfo.Local));
                    else
                        rows.Add(EntryText.Record(entry));
                }
            }
            catch (EosException none) when (none.Why == Errno.NoEntry)
            {
                // The file has no versions, so there is nothing to list.
            }
            Printing.Rows(session, form, rows);
            return 0;
        });
        return command;
    }

    private static Command Purge(Session session)
    {
        var path = new Argument<string>("path");
        var keep = new Argument<int>("n")
        {
            Description = "The number of versions to keep. 0 removes all versions; -1 uses the directory's setting.",
            DefaultValueFactory = _ => -1,
        };
        var command = new Command("purge", "Remove versions of a file.") { path, keep };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var count = parsed.GetValue(keep).ToString(CultureInfo.InvariantCulture);
                Reports.Print(
                    session,
                    session.Options.Form,
                    await session.Client.AdministerAsync(
                        "file",
                        "purge",
                        [session.Path(parsed.GetValue(path)!), count],
                        cancel: cancel
                    )
                );
                return 0;
            }
        );
        return command;
    }
}
