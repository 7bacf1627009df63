using Akka.Actor;
using Eos.Journal;
using Eos.Kv;
using static Eos.Journal.KvDoorProtocol;
using static Eos.Kv.KvProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Uplinks;

/// <summary>
/// Reads the indexes of the metadata store for a filesystem. A disk-only node may reach a gateway but not the leader,
/// or the reverse, so the reader switches routes whenever a read fails. Thread-safe.
/// </summary>
/// <param name="readDirectly">Queries the leader.</param>
/// <param name="uplink">Null on a cluster member, which has only the direct route.</param>
internal sealed class IndexReader(Func<IQuestion, TimeSpan?, Task<IAnswer>> readDirectly, IActorRef? uplink)
{
    private static readonly KvClient.Unknown Unanswered = new("no gateway responded in time");

    private volatile bool _usesGateway;

    /// <summary>Serves a read on the gateway. A failed read has no entry in the response.</summary>
    public static async Task<Answers> RelayAsync(Requests requests, Func<ScanIndex, Task<IAnswer>> read) =>
        requests.Questions is [var item]
        && KvWire.DecodeQuestion(item.Bytes) is ScanIndex scan
        && await read(scan).ConfigureAwait(false) is IndexRows rows
            ? new Answers([], [new Fate(item.Number, FateKind.Done, KvWire.Encode(rows), "", "")])
            : new Answers([], []);

    /// <summary>Reads an index. Only <see cref="IndexRows"/> is a success; the caller retries otherwise.</summary>
    public async Task<IAnswer> ReadAsync(ScanIndex scan, TimeSpan timeout)
    {
        var usesGateway = _usesGateway;
        var reading = usesGateway ? AskGatewayAsync(scan, timeout) : readDirectly(scan, timeout);
        var answer = await reading.ConfigureAwait(false);
        if (answer is not IndexRows && uplink is not null)
            _usesGateway = !usesGateway;
        return answer;
    }

    /// <summary>Sends the scan to the gateway in the metadata store's own request type.</summary>
    private async Task<IAnswer> AskGatewayAsync(ScanIndex scan, TimeSpan timeout)
    {
        try
        {
            var request = new Requests([], [new Item(0, KvWire.Encode(scan))]);
            return await uplink!.Ask(request, timeout).ConfigureAwait(false) is Answers { Questions: [var fate] }
                ? KvWire.DecodeAnswer(fate.Answer)
                : Unanswered;
        }
        catch (AskTimeoutException)
        {
            return Unanswered;
        }
    }
}
