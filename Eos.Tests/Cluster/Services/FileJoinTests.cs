using Eos.Client;
using Eos.Host.Http;
using Eos.Tests.Support;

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
                var options = new PutOptions
                {
                    StoreHere = (redirect, _) =>
                    {
                        uploads.Add(Fst.SignedCapability.Peek(redirect.Capability)!);
                        return null;
                    },
                };

                var copy = await FileJoin.StoreAsync(client, to.PathOf("copy"), [source], options, default);

                var isLocal = from == spaces[0] && to == from;
                Assert.Equal([(isLocal, !isLocal)], uploads.Select(upload => (upload.IsJoin, upload.IsPull)));
                Assert.Equal(source.File.Content.Checksum, copy.Checksum);
                Assert.Equal(source.Size, await client.GetAsync(to.PathOf("copy"), Stream.Null));
                await client.RemoveAsync(to.PathOf("copy"));
            }
        }
    }
}
