using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Tests.Unit;

public class DirectoryShardingTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 256)]
    [InlineData(123_456_789, 256)]
    [InlineData(ulong.MaxValue, 65_536)]
    public void A_directory_persistence_id_maps_to_the_shard_of_that_directory(ulong id, int shards)
    {
        var directory = new DirectoryId(id);
        Assert.Equal(
            (DirectorySharding.TypeName, new DirectoryExtractor(shards).ShardId(directory.ToString())),
            DirectorySharding.ShardOf(DirectorySharding.PersistenceIdOf(directory), shards)
        );
    }

    [Fact]
    public void The_id_allocator_has_its_own_shard() =>
        Assert.Equal(
            (IdAllocator.Name, new IdExtractor().ShardId(IdAllocator.Name)),
            DirectorySharding.ShardOf(IdAllocator.Name, 256)
        );

    [Theory]
    [InlineData("/system/sharding/dirCoordinator/singleton/coordinator")]
    [InlineData("dir-")]
    [InlineData("dir-xyz")]
    [InlineData("fst-1")]
    public void A_persistence_id_outside_the_namespace_has_no_shard(string id) =>
        Assert.Null(DirectorySharding.ShardOf(id, 256));
}
