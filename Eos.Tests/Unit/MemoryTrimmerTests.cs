using Eos.Host;
using static Eos.Host.MemoryTrimmer;

namespace Eos.Tests.Unit;

public class MemoryTrimmerTests
{
    private const long MiB = 1 << 20;

    private readonly MemoryTrimmer _trimmer = new(TimeSpan.FromSeconds(3));

    [Fact]
    public void The_heap_is_compacted_once_after_each_busy_period_and_never_during_one()
    {
        long[] allocated = [100, 101, 102, 200, 300, 301];
        Assert.Equal(
            [Collection.None, Collection.Whole, Collection.None, Collection.None, Collection.None, Collection.Whole],
            allocated.Select(total => _trimmer.Decide(total * MiB, heap: 20 * MiB)).ToList()
        );
    }

    [Fact]
    public void A_large_heap_is_not_compacted_until_it_has_become_small()
    {
        Assert.Equal(Collection.None, _trimmer.Decide(200 * MiB, heap: 100 * MiB));
        Assert.Equal(Collection.Young, _trimmer.Decide(200 * MiB, heap: 100 * MiB));
        Assert.Equal(Collection.Whole, _trimmer.Decide(200 * MiB, heap: 40 * MiB));
    }

    [Fact]
    public void An_idle_node_collects_only_after_eight_MiB_of_allocations()
    {
        Assert.Equal(Collection.Whole, _trimmer.Decide(0, heap: 20 * MiB));
        var collections = Enumerable.Range(1, 20).Where(total => _trimmer.Decide(total * MiB, 20 * MiB) != default);
        Assert.Equal([8, 16], collections.ToList());
    }
}
