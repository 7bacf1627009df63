using System.CommandLine;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// Says what a command would cost before it runs. A harmful outcome gets a warning, and at a terminal a question.
/// </summary>
/// <param name="verb">The verb of the gateway's <c>preview</c> command.</param>
internal sealed class Preview(Session session, string verb, string description)
{
    private readonly Option<bool> _only = Symbols.Flag("--preview", description);
    private readonly Option<bool> _yes = Symbols.Flag("--yes", "Skip the preview and its question.");

    /// <summary>Whether a terminal also shows a harmless outcome.</summary>
    private bool IsAlwaysShown { get; init; }

    private bool IsInteractive => session.Terminal.InputIsTerminal && !session.Options.Batch;

    public static Preview OfPurge(Session session) =>
        new(session, "purge", "Only show what the purge would free.") { IsAlwaysShown = true };

    public static Preview OfRestore(Session session) =>
        new(session, "restore", "Only show what the restore would add or replace, and who would gain or lose access.")
        {
            IsAlwaysShown = true,
        };

    public static Preview OfLimits(Session session, string verb) =>
        new(session, verb, "Only show whom the change would lock out, or cost entries of the recycle bin.");

    public static Preview OfReplicas(Session session) =>
        new(session, "replicas", "Only show the quotas and disks that the new replicas would fill.");

    public void AddTo(Command command)
    {
        command.Options.Add(_only);
        command.Options.Add(_yes);
    }

    /// <summary>Shows the preview. Returns false if the user has asked for nothing else.</summary>
    /// <exception cref="EosException">EINVAL if the user declines.</exception>
    public async Task<bool> ShowAsync(
        ParseResult parsed,
        Form form,
        IEnumerable<string> arguments,
        IEnumerable<KeyValuePair<string, string>> options,
        CancellationToken cancel
    )
    {
        if (parsed.GetValue(_only))
        {
            Reports.Print(session, form, await ReadAsync());
            return false;
        }
        if (parsed.GetValue(_yes))
            return true;

        Report report;
        try
        {
            report = await ReadAsync();
        }
        catch (EosException error) when (error.Why != Errno.NoNetwork)
        {
            // The command reports its own errors, and must also work with a node of an earlier release.
            return true;
        }

        var isHarmful = report.Records[0].ValueOf("harmful") == "1";
        if (isHarmful || (IsAlwaysShown && IsInteractive))
            Reports.WriteLines(
                session.Terminal.Error,
                report.Lines.Select(line => isHarmful ? $"warning: {line}" : line)
            );
        if (isHarmful && IsInteractive)
            Confirmation.Ask(session, parsed.CommandResult.Command.Name, "Type yes to continue: ", "yes", "--yes");
        return true;

        async Task<Report> ReadAsync() =>
            await session.Client.AdministerAsync("preview", verb, arguments, options, cancel);
    }
}
