using System.Runtime.CompilerServices;
using Eos.Client;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Tests server-side copies between layouts, as used by S3 CopyObject.</summary>
[Collection(ServicesCollection.Name)]
public sealed class FileJoinTests(ServiceInstance instance) : ServiceTest(instance)
{
    [Fact]
    public async Task The_client_of_a_copy_sends_only_the_name_of_the_source()
    {
        TestSpace[] spaces = [await NewSpaceAsync("replica", 0, 1), await NewSpaceAsync("raid6", 0, 0, 1, 1, 2, 2)];
        var client = Instance.Client;
        foreach (var from in spaces)
        {
            var source = new FileSnapshot(client, from.PathOf("f"), await from.PutAsync("f", 1_300_001));
            foreach (var to in spaces)
            {
                var uploads = new List<Fst.Capability>();
                await using var link = new RecordingLink(client, uploads);
                await using var recorded = new EosClient(link, client.Claim);

                var copy = await FileJoin.StoreAsync(
                    new(recorded, to.PathOf("copy")),
                    [source],
                    new PutOptions(),
                    default
                );

                var isLocal = from == spaces[0] && to == from;
                Assert.Equal([(isLocal, !isLocal)], uploads.Select(upload => (upload.IsJoin, upload.IsPull)));
                Assert.Equal(source.File.Content.Checksum, copy.Checksum);
                Assert.Equal(source.Size, await client.GetAsync(to.PathOf("copy"), Stream.Null));
                await client.RemoveAsync(to.PathOf("copy"));
            }
        }
    }

    private sealed class RecordingLink(EosClient inner, List<Fst.Capability> uploads) : IGatewayLink
    {
        public TransferSettings Transfer => inner.Link.Transfer;

        public async ValueTask<Claim> ProveAsync(Claim claim, CancellationToken cancel) =>
            await inner.ProveAsync(cancel);

        public async IAsyncEnumerable<IReply> AskAsync(
            IRequest request,
            [EnumeratorCancellation] CancellationToken cancel
        )
        {
            await foreach (var reply in inner.Link.AskAsync(request, cancel))
            {
                if (request is OpenWrite && reply is Redirect redirect)
                    uploads.Add(Fst.SignedCapability.Peek(redirect.Capability)!);
                yield return reply;
            }
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
