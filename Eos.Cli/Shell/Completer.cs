using System.Text;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Shell;

/// <summary>
/// Provides tab completion for commands, options, subcommands and namespace paths, and for local paths in <c>cp</c> and
/// <c>sync</c>.
/// </summary>
internal sealed class Completer(
    Session session,
    IReadOnlyList<string> commands,
    Func<string, IEnumerable<string>> candidatesAfter
)
{
    private const int MaxNames = 2000;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Returns the start index of the last argument and its escaped completions. Remote lookups time out after two
    /// seconds.
    /// </summary>
    public async Task<(int Start, IReadOnlyList<string> Choices)> CompleteAsync(string line, CancellationToken cancel)
    {
        var (start, arg) = ArgumentSplitter.Last(line);
        if (!ArgumentSplitter.TrySplit(line[..start], out var before, out _))
            return (start, []);
        if (before.Count == 0)
            return (start, [.. commands.Where(c => c.StartsWith(arg, StringComparison.Ordinal)).Select(c => c + " ")]);
        if (before[0] == "help")
            return (start, WithPrefix(commands, arg));
        if (arg.StartsWith('-'))
            return (start, WithPrefix(candidatesAfter(before[0]).Where(w => w.StartsWith('-')), arg));
        if (
            before.Count == 1
            && WithPrefix(candidatesAfter(before[0]).Where(w => !w.StartsWith('-')), arg) is { Count: > 0 } subcommands
        )
            return (start, subcommands);
        var isLocal =
            before[0] is "cp" or "sync" && Copying.TransferPath.Parse(arg).Kind == Copying.TransferPathKind.Local;
        return (start, isLocal ? Local(arg) : await RemoteAsync(arg, cancel));
    }

    /// <summary>Returns the longest common prefix of the choices.</summary>
    public static string CommonPrefix(IReadOnlyList<string> choices)
    {
        if (choices.Count == 0)
            return "";
        var common = choices[0].AsSpan();
        foreach (var choice in choices)
            common = common[..common.CommonPrefixLength(choice)];
        return common.ToString();
    }

    /// <summary>Arranges the choices from top to bottom in as many columns as fit the width.</summary>
    public static string InColumns(IReadOnlyList<string> choices, int width)
    {
        var shown = choices.Select(c => c[(c.TrimEnd(' ', '/').LastIndexOf('/') + 1)..].TrimEnd()).ToList();
        var column = shown.Max(s => s.Length) + 2;
        var columns = Math.Max(1, width / column);
        var rows = (shown.Count + columns - 1) / columns;
        var text = new StringBuilder();
        for (var row = 0; row < rows; row++)
        {
            var cells = Enumerable
                .Range(0, columns)
                .Select(c => c * rows + row)
                .Where(i => i < shown.Count)
                .Select(i => shown[i].PadRight(column));
            text.Append(string.Concat(cells).TrimEnd()).Append(row + 1 < rows ? "\n" : "");
        }
        return text.ToString();
    }

    private async Task<IReadOnlyList<string>> RemoteAsync(string arg, CancellationToken cancel)
    {
        var slash = arg.LastIndexOf('/') + 1;
        var folder = arg[..slash];
        var prefix = arg[slash..];
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(Timeout);
        var found = new List<string>();
        try
        {
            await foreach (
                var entry in session.Client.ListAsync(
                    session.Path(folder.Length > 0 ? folder : "."),
                    cancel: timeout.Token
                )
            )
            {
                if (
                    !entry.Name.StartsWith(prefix, StringComparison.Ordinal)
                    || (prefix.Length == 0 && entry.Name.StartsWith('.'))
                )
                    continue;
                found.Add(
                    ArgumentSplitter.Quote(folder + entry.Name) + (entry.Kind == EntryKind.Directory ? "/" : " ")
                );
                if (found.Count == MaxNames)
                    break;
            }
        }
        catch (Exception silent) when (silent is EosException or OperationCanceledException)
        {
            return found;
        }
        return found;
    }

    private static List<string> Local(string arg)
    {
        var slash = arg.LastIndexOf('/') + 1;
        var folder = arg[..slash];
        var prefix = arg[slash..];
        try
        {
            return
            [
                .. new DirectoryInfo(folder.Length == 0 ? "." : folder)
                    .EnumerateFileSystemInfos()
                    .Where(e =>
                        e.Name.StartsWith(prefix, StringComparison.Ordinal)
                        && (prefix.Length > 0 || !e.Name.StartsWith('.'))
                    )
                    .OrderBy(e => e.Name, StringComparer.Ordinal)
                    .Take(MaxNames)
                    .Select(e => ArgumentSplitter.Quote(folder + e.Name) + (e is DirectoryInfo ? "/" : " ")),
            ];
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static List<string> WithPrefix(IEnumerable<string> args, string start) =>
        [
            .. args.Where(w => w.StartsWith(start, StringComparison.Ordinal))
                .Distinct()
                .Order(StringComparer.Ordinal)
                .Select(w => w + " "),
        ];
}
