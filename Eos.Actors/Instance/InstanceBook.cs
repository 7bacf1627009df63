using System.ComponentModel;
using Akka.Actor;
using Eos.Journal;
using static Eos.Kv.SystemProtocol;

namespace Eos.Instance;

/// <summary>Stores the configuration as key-value pairs with one common version.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IInstanceBook
{
    /// <summary>Returns <see cref="ConfigurationRead"/>. Any other response is a temporary failure.</summary>
    Task<IAnswer> ReadAsync(ReadConfiguration question, TimeSpan within);

    /// <summary>
    /// Returns <see cref="ConfigurationSet"/>, <see cref="Refused"/> (ESTALE on a version mismatch), or an unknown
    /// outcome.
    /// </summary>
    Task<IAnswer> WriteAsync(SetConfiguration entry, TimeSpan within);
}

/// <summary>Stores the configuration in the metadata store, which all nodes share.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GroupBook(KvClient client) : IInstanceBook
{
    public Task<IAnswer> ReadAsync(ReadConfiguration question, TimeSpan within) => client.LookAsync(question, within);

    public Task<IAnswer> WriteAsync(SetConfiguration entry, TimeSpan within) => client.DoAsync(entry, within);
}

/// <summary>
/// Stores the configuration in a <see cref="ConfigurationActor"/>, for an instance without a metadata store.
/// </summary>
/// <param name="keeper">The actor's shard region.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class KeptBook(IActorRef keeper) : IInstanceBook
{
    public Task<IAnswer> ReadAsync(ReadConfiguration question, TimeSpan within) => AskAsync(question, within);

    public Task<IAnswer> WriteAsync(SetConfiguration entry, TimeSpan within) => AskAsync(entry, within);

    private async Task<IAnswer> AskAsync(object message, TimeSpan within)
    {
        try
        {
            return await keeper.Ask<IAnswer>(message, within).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return new KvClient.Unknown("the configuration actor did not respond in time");
        }
    }
}
