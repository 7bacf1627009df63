using System.CommandLine;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Client;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>file copy</c> command, which copies one file within Eos. The data passes through the client.
/// </summary>
internal static class FileCopyCommand
{
    public static Command Build(Session session)
    {
        var source = new Argument<string>("source");
        var target = new Argument<string>("target");
        var force = Flag("-f", "Overwrite an existing file.");
        var silent = Flag("-s", "Suppress output.");
        var clone = Flag("-c", "Preserve the modification time.");
        var command = new Command("copy", "Copy a file within Eos.") { source, target, force, silent, clone };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var from = session.Path(parsed.GetValue(source)!);
                var to = session.Path(parsed.GetValue(target)!);
                var entry = await session.Client.StatForCopyAsync(from, null, cancel);
                if (entry.Kind == EntryKind.Directory)
                    throw new EosException(Errno.IsADirectory, $"{from} is a directory");
                var copy = new FileCopy(
                    Remote(from),
                    Remote(to),
                    (long)entry.Size,
                    entry.Checksum,
                    entry.Attributes.Times.Modified
                );
                var readers = new CopyReaders(session, NewReaderPolicy.Warn);
                await readers.CheckAsync([(from, to)], cancel);
                await new FileCopier(
                    session.Client,
                    session.Terminal,
                    new FileCopyOptions(parsed.GetValue(force), parsed.GetValue(clone))
                ).CopyAsync(copy, new Progress<long>(), cancel);
                readers.PrintWarnings();
                if (!parsed.GetValue(silent))
                    session.Out.WriteLine($"success: copy done '{from}'=>'{to}'");
                return 0;
            }
        );
        return command;
    }

    private static TransferPath Remote(string path) => new(TransferPathKind.Remote, path, false);
}
