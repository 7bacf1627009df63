using Eos.Client;
using Eos.Kernel;
using Eos.Mount;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Mount;

/// <summary>Tests that the caches and fast paths of a mount are bounded.</summary>
public sealed class BoundTests : IClock, IGatewayLink
{
    private const int Listed = 200;

    private static readonly Entry Sample = (Entry)Samples.Of(typeof(Entry), new Random(1));

    public Instant Now { get; private set; } = new(1);

    public TransferSettings Transfer => throw new NotSupportedException("no bytes are moved");

    [Fact]
    public void Sending_data_with_the_open_backs_off_after_each_miss_and_resets_after_a_hit()
    {
        var carriage = new InlineUploadPolicy();
        var pauses = Enumerable.Range(0, 11).Select(_ => SkippedAfter(wasTaken: false)).ToList();

        Assert.Equal([1, 3, 7, 15, 31, 63, 127, 255, 256, 256, 256], pauses);
        Assert.Equal((0, 1), (SkippedAfter(wasTaken: true), SkippedAfter(wasTaken: false)));

        int SkippedAfter(bool wasTaken)
        {
            carriage.RecordResult(wasTaken);
            return Enumerable.Range(0, 1000).TakeWhile(_ => !carriage.ShouldInline()).Count();
        }
    }

    [Fact]
    public async Task The_oldest_listings_are_evicted()
    {
        var nodes = new NodeTable(new Status(default, "/eos", EntryOf("", EntryKind.Directory, 1)));
        var listings = new ListingCache(new Leases(nodes, TimeSpan.FromSeconds(1), this));
        var caller = new EosClient(this, Claim.Nobody);
        var directories = new List<Node>();
        for (var id = 2ul; id < 1000; id++)
        {
            directories.Add(nodes.Add(nodes.Root, $"{id}", EntryOf($"{id}", EntryKind.Directory, id), nodes.Tick()));
            await listings.ReadAsync(directories[^1], "", caller);
        }

        var kept = directories.FindAll(directory => listings.Find(directory, "7", caller) is not null);
        Assert.InRange(kept.Count * Listed, 35_000, 50_000);
        Assert.Equal(directories.TakeLast(kept.Count), kept);
    }

    [Theory]
    [InlineData(1, 60, false)]
    [InlineData(2, 10, false)]
    [InlineData(2, 60, true)]
    public async Task A_listing_that_grew_too_old_is_read_again_at_once_if_it_was_used(int hits, int age, bool isRead)
    {
        var nodes = new NodeTable(new Status(default, "/eos", EntryOf("", EntryKind.Directory, 1)));
        var listings = new ListingCache(new Leases(nodes, TimeSpan.FromSeconds(1), this));
        var caller = new EosClient(this, Claim.Nobody);
        await listings.ReadAsync(nodes.Root, "", caller);
        for (var hit = 0; hit < hits; hit++)
            Assert.NotNull(listings.Find(nodes.Root, $"{hit}", caller));

        Now += TimeSpan.FromSeconds(age);
        Assert.Null(listings.Find(nodes.Root, "7", caller));
        await listings.ReadAheadAsync(nodes.Root, caller);

        Assert.Equal(isRead, listings.Find(nodes.Root, "7", caller) is not null);
    }

    public async IAsyncEnumerable<IReply> AskAsync(
        IRequest request,
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancel
    )
    {
        await Task.CompletedTask;
        var entries = Enumerable.Range(0, Listed).Select(number => EntryOf($"{number}", EntryKind.File, 1));
        yield return new Listing(request.Head.Op, [.. entries], More: false);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static Entry EntryOf(string name, EntryKind kind, ulong id) =>
        Sample with
        {
            Name = name,
            Kind = kind,
            Id = id,
            Origin = default,
        };
}
