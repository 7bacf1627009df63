using System.CommandLine;
using Eos.Cli.Render;
using Eos.Client;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>file</c> command, and <c>fileinfo</c> (also <c>info</c> and <c>file info</c>), which prints all metadata of a
/// file or directory.
/// </summary>
internal static class FileCommand
{
    public static Command Build(Session session)
    {
        var command = new Command("file", "Manage files and their replicas.")
        {
            Info(session, new Command("info", "Print the metadata of a file or directory.")),
        };
        foreach (var verb in ReplicaCommands.All(session))
            command.Add(verb);
        command.Add(ConvertCommand.OfFile(session));
        command.Add(FileCopyCommand.Build(session));
        command.Add(FileShareCommand.Build(session));
        command.Add(TapeCommands.Workflow(session));
        foreach (var verb in EntryCommands.All(session))
            command.Add(verb);
        foreach (var verb in MvCommand.Verbs(session))
            command.Add(verb);
        foreach (var verb in VersionsCommand.All(session))
            command.Add(verb);
        return command;
    }

    public static Command BuildInfo(Session session)
    {
        var command = new Command("fileinfo", "Print the metadata of a file or directory.");
        command.Aliases.Add("info");
        return Info(session, command);
    }

    private static Command Info(Session session, Command command)
    {
        var path = new Argument<string>("path");
        var only = new (Option<bool> Option, Func<IFinal, IEnumerable<string>> Lines)[]
        {
            (Flag("--path", "Print only the path."), i => [FileFields.Path(i)]),
            (Flag("--fid", "Print only the decimal id."), i => [FileFields.Fid(i)]),
            (Flag("--fxid", "Print only the hexadecimal id."), i => [FileFields.Fxid(i)]),
            (Flag("--size", "Print only the size."), i => [FileFields.Size(i)]),
            (Flag("--checksum", "Print only the checksum."), FileFields.Checksum),
        };
        var fullPath = Flag("--fullpath", "Include the physical path of each replica (PACK@OFFSET for a packed file).");
        command.Add(path);
        var proxy = Flag("--proxy", "Include the proxy group of each replica's filesystem.");
        command.Add(fullPath);
        command.Add(proxy);
        foreach (var (option, _) in only)
            command.Add(option);
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var found = await session.Client.InfoAsync(session.Path(parsed.GetValue(path)!), cancel);
            var chosen = only.Where(o => parsed.GetValue(o.Option)).SelectMany(o => o.Lines(found)).ToList();
            if (chosen.Count > 0)
                foreach (var line in chosen)
                    session.Out.WriteLine(line);
            else if (form == Form.Json && found is DirectoryInformation directory)
                session.Out.WriteLine(FileInfoJson.Write(directory, await ChildrenAsync(session, directory, cancel)));
            else
            {
                var seen = parsed.GetValue(fullPath) ? await QueryReplicasAsync(session, found, cancel) : null;
                Print(session, form, found, seen, parsed.GetValue(proxy));
            }
            return 0;
        });
        return command;
    }

    private static async Task<List<Entry>?> ChildrenAsync(
        Session session,
        DirectoryInformation directory,
        CancellationToken cancel
    )
    {
        try
        {
            return await session.Client.ListAsync(directory.Path, true, cancel).ToListAsync(cancel);
        }
        catch (EosException refusal) when (refusal.Why is Errno.AccessDenied or Errno.NotPermitted)
        {
            return null;
        }
    }

    /// <summary>Queries the data servers of a small file, because only they record which replicas are packed.</summary>
    private static async Task<IReadOnlyList<ReplicaState>?> QueryReplicasAsync(
        Session session,
        IFinal found,
        CancellationToken cancel
    )
    {
        const ulong LargestItem = 256 << 10;
        if (
            found is not FileInformation { File.Content: { Locations.IsEmpty: false } content } file
            || content.Size / (ulong)content.Layout.Needed > LargestItem
        )
            return [];

        IReadOnlyList<ReplicaState> seen = [];
        string? why;
        try
        {
            seen = await session.Client.CheckReplicasAsync(file, cancel);
            why = seen.FirstOrDefault(state => state.Problem is not null)?.Problem!.Text;
        }
        catch (EosException refusal)
        {
            why = refusal.Message;
        }
        if (why is not null)
            session.Terminal.Error.WriteLine(
                $"info: a replica may be stored in a pack instead of at the path shown: {PlainText.Name(why)}"
            );
        return seen;
    }

    private static void Print(Session session, Form form, IFinal found, IReadOnlyList<ReplicaState>? seen, bool proxy)
    {
        var output = session.Out;
        switch (found)
        {
            case FileInformation file:
                output.Write(
                    form switch
                    {
                        Form.Json => FileInfoJson.Write(file, seen) + "\n",
                        Form.Monitoring => FileInfoText.Monitoring(file, seen) + "\n",
                        _ => FileInfoText.Human(file, seen, proxy, TimeZoneInfo.Local, session.Names),
                    }
                );
                break;
            case DirectoryInformation directory:
                output.Write(
                    form == Form.Monitoring
                        ? DirectoryInfoText.Monitoring(directory) + "\n"
                        : DirectoryInfoText.Human(directory, TimeZoneInfo.Local, session.Names)
                );
                break;
            default:
                throw new EosException(Errno.BadMessage, $"unexpected response {found.GetType().Name}");
        }
    }
}
