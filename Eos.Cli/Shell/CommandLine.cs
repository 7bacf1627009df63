using System.CommandLine;
using System.CommandLine.Help;
using Eos.Cli.Commands;
using Eos.Cli.Render;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Cli.Shell;

/// <summary>Builds the command tree, parses and runs commands, and reports errors. Exit codes are errnos.</summary>
internal sealed class CommandLine
{
    /// <summary>The exit code of an interrupted command, by shell convention.</summary>
    public const int Interrupted = 130;

    /// <summary>The exit code of a process that was terminated before it finished.</summary>
    public const int Terminated = 143;

    /// <summary>Disables response files, so that an argument that starts with @ is an ordinary name.</summary>
    private static readonly ParserConfiguration NoResponseFiles = new() { ResponseFileTokenReplacer = null };

    private readonly Session _session;
    private readonly GlobalArguments _globals = new();
    private readonly Command _root;
    private readonly HashSet<string> _names;

    /// <param name="firstArgument">
    /// If this names a command, no other command is built, which saves 10% of a short run. Pass it only if a single
    /// line will run.
    /// </param>
    public CommandLine(Session session, string? firstArgument = null)
    {
        _session = session;
        _root = new Command(
            "eos",
            "Access and administer an Eos instance. Without a command, eos starts an interactive shell."
        );
        _root.Options.Add(new HelpOption("--help", "-?")); // Commands use -h for human-readable sizes.
        _globals.AddTo(_root);
        var only = Nouns.Named(firstArgument, session);
        foreach (var command in only is null ? Nouns.All(session) : [only])
            _root.Add(command);
        if (only is null && !session.Terminal.IsServerSide) // These commands change an interactive session.
            foreach (var arg in ShellBuiltins.All(session, this))
                _root.Add(arg);
        ArgumentTexts.AddMissingDescriptions(_root);
        _names = [.. CommandNames];
        _root.SetAction((_, cancel) => new InteractiveShell(session, this).RunAsync(cancel));
    }

    /// <summary>Whether arguments are used verbatim, without translating EOS syntax or tokens in paths.</summary>
    public bool IsVerbatim { get; init; }

    /// <summary>The root of the command tree.</summary>
    public Command Root => _root;

    public IEnumerable<string> CommandNames =>
        _root.Subcommands.SelectMany(c => c.Aliases.Prepend(c.Name)).Order(StringComparer.Ordinal);

    /// <summary>Returns the names of the options and subcommands of a command.</summary>
    public IEnumerable<string> CandidatesAfter(string command) =>
        _root.Subcommands.FirstOrDefault(c => c.Name == command || c.Aliases.Contains(command)) is { } found
            ? found
                .Subcommands.Select(c => c.Name)
                .Concat(found.Options.SelectMany(o => o.Aliases.Prepend(o.Name)))
                .Order(StringComparer.Ordinal)
            : [];

    /// <summary>Parses arguments and returns the result with an error, which is null if they are valid.</summary>
    public (ParseResult Parsed, Refusal? Problem) Parse(IReadOnlyList<string> args, bool inShell)
    {
        var spelled = IsVerbatim
            ? args
            : EosSyntax.Translate(args, inShell ? null : arg => !_names.Contains(arg) && File.Exists(arg));
        var parsed = _root.Parse(spelled, NoResponseFiles);
        if (UnsupportedCommands.Find(spelled) is { } missing)
            return (parsed, missing);
        return (
            parsed,
            CommandSyntaxErrors.Find(parsed, spelled) is { } problem ? new Refusal(Errno.Invalid, problem) : null
        );
    }

    /// <summary>
    /// Runs one command line. If <paramref name="inShell"/> is true, the existing connection and identity are used, and
    /// no nested shell is started.
    /// </summary>
    public async Task<int> RunAsync(IReadOnlyList<string> args, bool inShell, CancellationToken cancel)
    {
        var started = TimeProvider.System.GetTimestamp();
        try
        {
            var typed = args;
            (args, var token) = IsVerbatim ? (args, null) : PathToken.Extract(args);
            var (parsed, problem) = Parse(args, inShell);
            _session.Options = _session.ShellOptions with { Form = _globals.FormOf(parsed, _session.ShellOptions) };
            if (problem is not null)
                throw new EosException(problem.Why, problem.Text);
            _session.Options = _globals.Read(parsed, _session.ShellOptions, inShell);
            _session.Options = _globals.WithRole(parsed, _session.Options, inShell, _session.Names);
            if (!inShell)
                _session.ShellOptions = _session.Options;
            if (token is not null)
            {
                _session.Options = _session.Options with { Claim = _session.Options.Claim with { Token = token } };
                await RootUrl.RequireOwnAsync(_session, typed.Where(PathToken.IsUsedAsPath), cancel);
            }
            if (inShell)
                await _globals.RequireSameInstanceAsync(parsed, _session, cancel);
            if (parsed.CommandResult.Command == _root && parsed.Action is HelpAction)
            {
                HelpOverview.Write(_root, _session.Out);
                return 0;
            }
            if (inShell && parsed.CommandResult.Command == _root)
                throw new EosException(Errno.Invalid, "no command was specified");
            WarnOfIneffectiveOptions(parsed, inShell);
            return await parsed.InvokeAsync(
                new InvocationConfiguration
                {
                    EnableDefaultExceptionHandler = false,
                    ProcessTerminationTimeout = null,
                    Output = _session.Terminal.Out,
                    Error = _session.Terminal.Error,
                },
                cancel
            );
        }
        catch (RoutedException) when (_session.Terminal.IsServerSide)
        {
            throw; // The caller contacts the other instance itself.
        }
        catch (EosException failure)
        {
            return Failure.Report(_session.Terminal, _session.Options.Form, failure);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            return Interrupted;
        }
        catch (Exception local) when (local is IOException or UnauthorizedAccessException)
        {
            return Failure.Report(
                _session.Terminal,
                _session.Options.Form,
                Failure.FromLocal(args.FirstOrDefault() ?? "eos", local)
            );
        }
        finally
        {
            await AdministratorHint.WriteIfDeniedAsync(_session, cancel);
            if (_session.ShowsTiming)
                _session.Terminal.Error.WriteLine(
                    FormattableString.Invariant(
                        $"time: {TimeProvider.System.GetElapsedTime(started).TotalMilliseconds:0.0} ms"
                    )
                );
            if (inShell)
                _session.Options = _session.ShellOptions;
        }
    }

    private void WarnOfIneffectiveOptions(ParseResult parsed, bool inShell)
    {
        var options = parsed
            .CommandResult.Command.Options.Where(option => option.Description == ArgumentTexts.NoEffect)
            .Concat(inShell ? _globals.ConnectionOptions : []);
        foreach (var option in options.Where(option => parsed.GetResult(option) is { Implicit: false }))
            _session.Terminal.Error.WriteLine($"warning: {option.Name} has no effect here");
    }
}
