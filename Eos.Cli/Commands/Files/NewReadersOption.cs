using System.CommandLine;
using Eos.Api;

namespace Eos.Cli.Commands;

/// <summary>The option <c>--new-readers</c> of the commands that move or copy an entry.</summary>
internal static class NewReadersOption
{
    public static Option<string> Create() =>
        Symbols
            .Value("--new-readers", "What to do if more users could read the entry afterward (default: warn).")
            .AcceptOnlyFromAmong("warn", "refuse");

    public static NewReaderPolicy PolicyOf(string? value) =>
        value == "refuse" ? NewReaderPolicy.Refuse : NewReaderPolicy.Warn;
}
