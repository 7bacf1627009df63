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
    private const string StopsUploads = "Only show whether uploads would stop.";

    private readonly Option<bool> _only = Symbols.Flag("--preview", description);
    private readonly Option<bool> _yes = Symbols.Flag("--yes", "Skip the preview and its question.");

    /// <summary>Whether a terminal also shows a harmless outcome.</summary>
    private bool IsAlwaysShown { get; init; }

    /// <summary>Whether the command prints the warning itself, so that only a question needs the preview.</summary>
    private bool IsOnlyForQuestion { get; init; }

    /// <summary>The arguments that precede those of the command.</summary>
    private string[] Prefix { get; init; } = [];

    /// <summary>Whether the last call of <see cref="ShowAsync"/> has printed warnings.</summary>
    public bool HasWarned { get; private set; }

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

    /// <summary>Creates the preview of a command that configures filesystems, nodes, groups or spaces.</summary>
    public static Preview OfStorage(Session session, string noun, string verb) =>
        new(session, "storage", StopsUploads) { Prefix = [noun, verb] };

    public static Preview OfRestart(Session session) => new(session, "restart", StopsUploads);

    public static Preview OfLayout(Session session) =>
        new(session, "layout", StopsUploads) { IsOnlyForQuestion = true };

    public static Preview OfMove(Session session) =>
        new(session, "move", "Only show whether the move leaves a team, ends shares or exceeds a quota.");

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
        HasWarned = false;
        if (parsed.GetValue(_only))
        {
            Reports.Print(session, form, await ReadAsync());
            return false;
        }
        if (parsed.GetValue(_yes) || (IsOnlyForQuestion && !IsInteractive))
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
        HasWarned = isHarmful;
        if (isHarmful || (IsAlwaysShown && IsInteractive))
            Reports.WriteLines(
                session.Terminal.Error,
                report.Lines.Select(line => isHarmful ? $"warning: {line}" : line)
            );
        if (isHarmful && IsInteractive)
            Confirmation.Ask(session, parsed.CommandResult.Command.Name, "Type yes to continue: ", "yes", "--yes");
        return true;

        async Task<Report> ReadAsync() =>
            await session.Client.AdministerAsync("preview", verb, [.. Prefix, .. arguments], options, cancel);
    }
}
