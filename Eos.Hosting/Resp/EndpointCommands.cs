using Eos.Kv;

namespace Eos.Host.Resp;

/// <summary>What a client must have done before a command.</summary>
internal enum CommandNeeds
{
    Nothing,
    Authentication,
}

/// <summary>A command that the endpoint knows.</summary>
/// <param name="Data">Set for commands of the machine, which run there.</param>
/// <param name="WhileSubscribed">Allowed to a subscriber of version 2.</param>
/// <param name="RunsInTransaction">Not queued between MULTI and EXEC but done.</param>
/// <param name="IsAlone">A command of the machine that is not gathered with others outside of a transaction:
/// <paramref name="Run"/> does it.</param>
internal sealed record EndpointCommand(
    string Name,
    Arity Arity,
    string Group,
    Func<Session, Request, Turn> Run,
    Command? Data = null,
    CommandNeeds Needs = CommandNeeds.Authentication,
    bool WhileSubscribed = false,
    bool RunsInTransaction = false,
    bool IsAlone = false
)
{
    /// <summary>The number of words as Redis counts: negative when it is the least.</summary>
    public int RedisArity => Arity.Min == Arity.Max ? Arity.Min : -Arity.Min;

    /// <summary>
    /// Which words are keys: the first, the last (from the end when negative), and the step between them; zeros: none.
    /// </summary>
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

/// <summary>Every command, by name.</summary>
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
        table["flushall"] = table["flushall"] with { Run = FlushTurn.Begin, IsAlone = true };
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
