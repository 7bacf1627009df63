using Eos.Api;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Cli;

/// <summary>
/// Holds the state shared by the commands of one CLI run: the terminal, the options, the shell's working directory and
/// one connection, opened on first use.
/// </summary>
internal sealed class Session(Terminal terminal, Func<GlobalOptions, EosClient> connect, Names names) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private EosClient? _link;
    private EosClient? _client;
    private GatewayProtocol.Claim? _claim;

    public Terminal Terminal => terminal;
    public TextWriter Out => terminal.Out;

    /// <summary>Whether the names of the instance's own accounts are requested from the server.</summary>
    public bool UsesAccounts { get; init; }

    /// <summary>Null if this program cannot mount.</summary>
    public IBackupMounts? BackupMounts { get; init; }

    public Names Names => field ??= UsesAccounts ? names.With(new AccountNames(this)) : names;
    public IClock Clock { get; init; } = SystemClock.Instance;

    /// <summary>The options of the current command line.</summary>
    public GlobalOptions Options { get; set; } = new();

    /// <summary>The shell's startup options, as changed by the json, silent and role commands.</summary>
    public GlobalOptions ShellOptions { get; set; } = new();

    /// <summary>The working directory in the namespace.</summary>
    public string Directory { get; set; } = "/";

    /// <summary>The working directory before the last <c>cd</c>.</summary>
    public string PreviousDirectory { get; set; } = "/";

    /// <summary>Whether the execution time is printed after each command.</summary>
    public bool ShowsTiming { get; set; }

    /// <summary>Whether <c>quit</c> was entered, so that no more lines are read.</summary>
    public bool HasEnded { get; set; }

    /// <summary>The command history, or null if the session is not interactive.</summary>
    public History? History { get; set; }

    /// <summary>The source that Ctrl-C cancels to stop the running command. If null, Ctrl-C exits.</summary>
    public CancellationTokenSource? LineCancellation { get; set; }

    /// <summary>The client, acting with the identity of the current command line. Connects on first use.</summary>
    public EosClient Client
    {
        get
        {
            lock (_gate)
            {
                if (_link is null)
                {
                    _link = _client = connect(Options);
                    var teamWarnings = 0; // A copy gets one for each private entry.
                    _link.Warned = text =>
                    {
                        if (text != Api.PrivateEntries.TeamWarning || Interlocked.Increment(ref teamWarnings) == 1)
                            terminal.Error.WriteLine($"warning: {text}");
                    };
                }
                else if (_claim != Options.Claim)
                    _client = _link.As(Options.Claim);
                _claim = Options.Claim;
                return _client!;
            }
        }
    }

    public bool IsConnected => _link is not null;

    /// <summary>Whether progress is shown, which requires interactive, human-readable output.</summary>
    public bool ShowsProgress =>
        terminal.OutputIsTerminal && !Options.Batch && !Options.Silent && Options.Form == Form.Human;

    /// <summary>
    /// Resolves a typed path; file and directory ids are returned unchanged. A trailing slash is kept, because it
    /// denotes a directory.
    /// </summary>
    public string Path(string typed)
    {
        if (typed.Length == 0)
            throw new EosException(Errno.NoEntry, "a path is empty");
        Schemes.RejectRootUrl(typed);
        typed = this.ExpandHome(typed);
        if (EntryNumber.IsOne(typed))
            return typed;
        var path = RemotePath.Resolve(Directory, typed);
        return typed.EndsWith('/') && path != "/" ? path + "/" : path;
    }

    /// <summary>Handles Ctrl-C. Returns true if a command was cancelled and the program should continue.</summary>
    public bool Interrupt()
    {
        if (LineCancellation is not { IsCancellationRequested: false } line)
            return false;
        line.Cancel();
        return true;
    }

    /// <summary>Closes the connection. The next command opens a new one.</summary>
    public async Task DisconnectAsync()
    {
        if (_link is not { } link)
            return;
        _link = null;
        _client = null;
        await link.DisposeAsync();
    }

    public async ValueTask DisposeAsync() => await DisconnectAsync();
}
