using System.Runtime.CompilerServices;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support;

/// <summary>A gateway link that sends requests to an in-memory namespace.</summary>
internal sealed class LinkInMemory(NamespaceInMemory eos) : IGatewayLink
{
    public TransferSettings Transfer { get; } =
        TransferSettings.From(new Settings(Settings.Reference, "eos.client.transfer"));

    public async IAsyncEnumerable<IReply> AskAsync(IRequest request, [EnumeratorCancellation] CancellationToken cancel)
    {
        await Task.CompletedTask;
        List<IReply> replies;
        lock (eos.Parts)
        {
            eos.Parts.Clear();
            var answer = eos.Do(request);
            replies = [.. eos.Parts, answer];
        }
        foreach (var reply in replies)
            yield return reply;
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
