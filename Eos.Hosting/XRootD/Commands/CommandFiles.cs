using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Host.XRootD.Commands;

/// <summary>
/// Exposes command output as files that clients open and read. Opening such a file runs the command. If the connection
/// breaks, the command is canceled and all output is discarded.
/// </summary>
internal sealed class CommandFiles(CommandRunner run)
{
    private const int MaxOpenCommands = 16;
    private const long MaxBytes = 64 << 20;

    /// <summary>The open command responses, by file handle.</summary>
    private readonly ConcurrentDictionary<uint, byte[]> _responses = new();
    private readonly ByteBudget _budget = new(MaxBytes);
    private int _count;
    private int _lastHandle = -1;

    /// <summary>Checks whether opening this path runs a command.</summary>
    public static bool IsCommandPath(string path) => path is "/proc/user" or "/proc/admin";

    /// <inheritdoc cref="RunAsync(EosClient, string, string, CancellationToken)"/>
    /// <exception cref="RootException">The client has too many commands open.</exception>
    public Task<Reply> OpenAsync(
        EosClient caller,
        string query,
        string endpoint,
        bool withStat,
        CancellationToken cancel
    ) => OpenAsync(() => RunAsync(caller, query, endpoint, cancel), withStat);

    /// <summary>Opens a file with the output that <paramref name="read"/> returns.</summary>
    public async Task<Reply> OpenAsync(Func<Task<byte[]>> read, bool withStat)
    {
        if (Interlocked.Increment(ref _count) > MaxOpenCommands)
        {
            Interlocked.Decrement(ref _count);
            throw new RootException(
                RootError.NoMemory,
                $"a client may have at most {MaxOpenCommands} commands open at once"
            );
        }
        try
        {
            var answer = await read();
            if (!_budget.TryTake(answer.Length))
                throw ConsoleOutputWriter.TooLong();
            var handle = (uint)Interlocked.Increment(ref _lastHandle);
            _responses[handle] = answer;
            return Reply.Opened(handle, withStat ? StatOf(answer) : null);
        }
        catch
        {
            Interlocked.Decrement(ref _count);
            throw;
        }
    }

    /// <summary>Runs a command, and returns the response in the format that the client expects.</summary>
    /// <param name="query">The query string that follows the path.</param>
    /// <param name="endpoint">The host:port at which the caller reached this node.</param>
    /// <exception cref="RoutedException">The command is routed to another instance.</exception>
    public async Task<byte[]> RunAsync(EosClient caller, string query, string endpoint, CancellationToken cancel)
    {
        using var output = new ConsoleOutputWriter(_budget);
        using var errors = new ConsoleOutputWriter(_budget);
        var form = ConsoleResponseEncoder.ForProtobuf(ConsoleResponseFormat.Text);
        var problem = "";
        int code;
        try
        {
            var command = new ClientCommand(query);
            form = command.Form;
            output.IsSealed =
                form is { IsSealed: true, Format: ConsoleResponseFormat.Text or ConsoleResponseFormat.Http };
            code = await run(caller, command.Arguments(), endpoint, output, errors, cancel);
        }
        catch (EosException refusal) when (refusal is not RoutedException)
        {
            problem = $"error: {refusal.Message}";
            code = (int)refusal.Why;
        }
        cancel.ThrowIfCancellationRequested();
        var told = Encoding.UTF8.GetString(errors.Bytes.Span) + problem;
        return form.Write(output.Bytes, told.TrimEnd('\n'), code);
    }

    /// <summary>Serves a request on a command response. Returns null if the handle is unknown.</summary>
    public Reply? Read(uint handle, long at, int length)
    {
        if (!_responses.TryGetValue(handle, out var answer))
            return null;
        if (at < 0 || length < 0)
            throw new EosException(Errno.Invalid, "the offset and length must not be negative");
        var from = (int)Math.Min(at, answer.Length);
        return Reply.Ok(answer.AsMemory(from, Math.Min(length, answer.Length - from)));
    }

    /// <inheritdoc cref="Read"/>
    public Reply? Stat(uint handle) =>
        _responses.TryGetValue(handle, out var answer) ? Reply.Text(StatOf(answer)) : null;

    /// <inheritdoc cref="Read"/>
    public Reply? Close(uint handle)
    {
        if (!_responses.TryRemove(handle, out var answer))
            return null;
        _budget.Return(answer.Length);
        Interlocked.Decrement(ref _count);
        return Reply.Done;
    }

    private static string StatOf(byte[] answer)
    {
        const int mayRead = 16;
        return string.Create(CultureInfo.InvariantCulture, $"0 {answer.Length} {mayRead} 0");
    }
}
