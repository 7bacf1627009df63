using Eos.Kv;

namespace Eos.Host.Resp;

/// <summary>The precondition that a client must meet to run a command.</summary>
internal enum CommandNeeds
{
    Nothing,
    Authentication,
}

/// <summary>Describes a command that the Redis endpoint supports.</summary>
/// <param name="Data">The state machine command, or null if the endpoint runs the command itself.</param>
/// <param name="WhileSubscribed">Whether a subscribed RESP2 client may use the command.</param>
/// <param name="RunsInTransaction">Whether the command runs at once after MULTI, without queuing.</param>
/// <param name="IsUnbatched">
/// Whether this state machine command is executed by <paramref name="Run"/>, instead of being batched, outside a
/// transaction.
/// </param>
internal sealed record EndpointCommand(
    string Name,
    Arity Arity,
    string Group,
    Func<Session, Request, Turn> Run,
    Command? Data = null,
    CommandNeeds Needs = CommandNeeds.Authentication,
    bool WhileSubscribed = false,
    bool RunsInTransaction = false,
    bool IsUnbatched = false
)
{
    /// <summary>The argument count in Redis notation, where a negative value is a minimum.</summary>
    public int RedisArity => Arity.Min == Arity.Max ? Arity.Min : -Arity.Min;

    /// <summary>The first and last key position (negative from the end) and the step, or zeros if no keys.</summary>
    public (int First, int Last, int Step) Keys =>
        this switch
        {
            { Data: null } or { Arity.Max: 1 } => (0, 0, 0),
            { Name: "keys" or "scan" } => (0, 0, 0),
            { Name: var name }
                when name.StartsWith("config", StringComparison.Ordinal)
                    || name.StartsWith("raw-", StringComparison.Ordinal) => (0, 0, 0),
            { Name: "del" or "exists" or "mget" } => (1, -1, 1),
            { Name: "mset" } => (1, -1, 2),
            { Name: "smove" or "hclone" } => (1, 2, 1),
            _ => (1, 1, 1),
        };
}

/// <summary>The table of all supported commands, indexed by name.</summary>
internal static class EndpointCommands
{
    private static readonly Dictionary<string, EndpointCommand> ByName = Table();
    private static readonly Dictionary<string, EndpointCommand>.AlternateLookup<ReadOnlySpan<byte>> ByBytes =
        ByName.GetAlternateLookup<ReadOnlySpan<byte>>();

    public static IReadOnlyCollection<EndpointCommand> All => ByName.Values;

    public static EndpointCommand? Find(Request request) => Find(request[0]);

    public static EndpointCommand? Find(ReadOnlySpan<byte> name) =>
        ByBytes.TryGetValue(name, out var command) ? command : null;

    private static Dictionary<string, EndpointCommand> Table()
    {
        var table = new Dictionary<string, EndpointCommand>(CommandName.Comparer);
        foreach (var data in CommandTable.All)
            table.Add(
                data.Name,
                new EndpointCommand(
                    data.Name,
                    data.Arity,
                    "generic",
                    (_, r) => Session.Error(RespErrors.Arity(r)),
                    data
                )
            );
        table["flushall"] = table["flushall"] with { Run = FlushTurn.Begin, IsUnbatched = true };
        EndpointCommand[][] own =
        [
            ConnectionCommands.All,
            Authentication.All,
            Transaction.All,
            ClientCommands.All,
            ServerCommands.All,
            PubSubCommands.All,
            AdminCommands.All,
            ClusterCommands.All,
        ];
        foreach (var command in own.SelectMany(c => c))
            table.Add(command.Name, command);
        return table;
    }
}
