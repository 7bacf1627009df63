using System.ComponentModel;

namespace Eos.Kv;

/// <summary>Specifies whether a command is a read, or a write that goes through the Raft log.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum Access
{
    Read = 1,
    Write = 2,
}

/// <summary>
/// Specifies how many arguments a command accepts, counting its name: from Min to Max in increments of Step.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Arity(int Min, int Max, int Step)
{
    public static Arity Exactly(int words) => new(words, words, 1);

    public static Arity Between(int min, int max) => new(min, max, 1);

    public static Arity AtLeast(int min, int step = 1) => new(min, int.MaxValue, step);

    public bool Allows(int words) => words >= Min && words <= Max && (words - Min) % Step == 0;
}

/// <summary>Defines one Redis command as a row of the command table.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Command
{
    internal Command(string name, Arity arity, Access access, Func<UserSpace, Request, Reply> run)
    {
        Name = name;
        Arity = arity;
        Access = access;
        Run = run;
        Yields = Kv.ReplySizeEstimator.EstimateReply(name, access);
    }

    public string Name { get; }
    public Arity Arity { get; }
    public Access Access { get; }

    /// <summary>The max memory of the command's reply in a log entry, in bytes, or 0 if negligible.</summary>
    public long Yields { get; }
    internal Func<UserSpace, Request, Reply> Run { get; }
}

/// <summary>The table of all data commands, by name.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CommandTable
{
    private static readonly Dictionary<string, Command> ByName = new[]
    {
        Strings.Commands,
        GenericKeyCommands.Commands,
        Hashes.Commands,
        HashIncrements.Commands,
        Sets.Commands,
        Deques.Commands,
        LocalityHashes.Commands,
        LocalityFallbacks.Commands,
        VersionedHashes.Commands,
        UserLeases.Commands,
        Configuration.Commands,
    }
        .SelectMany(commands => commands)
        .ToDictionary(c => c.Name, CommandName.Comparer);

    private static readonly Dictionary<string, Command>.AlternateLookup<ReadOnlySpan<byte>> ByBytes =
        ByName.GetAlternateLookup<ReadOnlySpan<byte>>();

    public static IReadOnlyCollection<Command> All => ByName.Values;

    public static Command? Find(Request request) =>
        request.Count > 0 && ByBytes.TryGetValue(request[0], out var command) ? command : null;

    /// <summary>Runs one command. Errors are returned as the reply.</summary>
    internal static Reply Run(UserSpace space, Request request, Access allowed)
    {
        if (Find(request) is not { } command)
            return Reply.Err($"unknown command '{(request.Count == 0 ? "" : request.Text(0))}'");
        if (command.Access > allowed)
            return Reply.Err($"command '{request.Text(0)}' writes and was sent as a read");
        if (KvLimits.Refusal(request) is { } refusal)
            return refusal;
        return command.Arity.Allows(request.Count)
            ? command.Run(space, request)
            : Reply.Err($"wrong number of arguments for '{request.Text(0)}' command");
    }
}
