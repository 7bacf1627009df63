using Eos.Api;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests that the events of a bucket name only keys that their receiver could list.</summary>
public sealed class BucketEventTests
{
    private const string Site = $"{LabInMemory.Lab}/site";

    private readonly LabInMemory _lab = new();

    public BucketEventTests()
    {
        _lab.Run(Ann, "s3 bucket add site --team=lab");
        new SnapshotsInMemory(Eos, LabInMemory.Lab).AddTree();
        _lab.Mkdir(Ann, $"{Site}/open");
        _lab.Mkdir(Ann, $"{Site}/closed", "700");
        _lab.Mkdir(Ann, $"{Site}/closed/sub");
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Theory]
    [InlineData(TeamBuckets.GuestUid, "open/a")]
    [InlineData(Bob, "open/a")]
    [InlineData(Cem, "open/a")]
    [InlineData(Ann, "open/a closed/b closed/sub/c")]
    public void Only_its_owner_gets_the_events_of_a_private_folder(uint viewer, string keys)
    {
        foreach (var key in new[] { "open/a", "closed/b", "closed/sub/c" })
            _lab.Put(Ann, $"{Site}/{key}");

        Assert.Equal(keys.Split(' '), EventsOf(Site, viewer).Select(one => one.Key));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_removed_folder_is_judged_by_its_last_permissions(bool isRecycled)
    {
        foreach (var folder in new[] { $"{Site}/open", $"{Site}/closed/sub" })
        {
            _lab.Put(Ann, $"{folder}/a");
            Eos.Must(head => new RemoveFile(head, $"{folder}/a"), Ann);
        }

        foreach (var folder in new[] { "open", "closed/sub", "closed" })
            Eos.Must(head => new RemoveDirectory(head, $"{Site}/{folder}") { IsRecycled = isRecycled }, Ann);

        Assert.Equal(
            [(NotificationRule.Put, "open/a"), (NotificationRule.Deleted, "open/a")],
            EventsOf(Site, TeamBuckets.GuestUid).Select(one => (one.Name, one.Key))
        );
    }

    [Fact]
    public void A_move_into_a_private_folder_is_a_removal()
    {
        _lab.Put(Ann, $"{Site}/open/a");

        Eos.Must(head => new Rename(head, $"{Site}/open/a", $"{Site}/closed/secret", false), Ann);

        Assert.Equal(
            [(NotificationRule.Put, "open/a"), (NotificationRule.Deleted, "open/a")],
            EventsOf(Site, TeamBuckets.GuestUid).Select(one => (one.Name, one.Key))
        );
    }

    [Fact]
    public void The_owner_of_a_bucket_that_is_not_a_link_gets_the_events_of_every_folder()
    {
        var bucket = $"{ObjectNames.BucketsOf("dev")}/own";
        _lab.Mkdir(Root, bucket);
        Eos.Must(head => new ChangeOwner(head, bucket, $"{Bob}", $"{Bob}", false));
        new SnapshotsInMemory(Eos, bucket).AddTree();
        _lab.Mkdir(Root, $"{bucket}/closed", "700");
        _lab.Put(Root, $"{bucket}/closed/a");

        Assert.Equal("closed/a", Assert.Single(EventsOf(bucket, TeamBuckets.GuestUid)).Key);
    }

    [Theory]
    [InlineData("660", true)]
    [InlineData("600", false)]
    public void A_webhook_gets_no_metadata_of_a_private_file(string mode, bool isShown)
    {
        _lab.Put(Ann, $"{Site}/a", mode);
        var (bucket, file) = (new BucketsInMemory(Eos).RecordOf(Site).Id, new FileId(EventsOf(Site, Ann)[0].Change.Id));

        var steps = new TreeSteps(Eos.HeadOfAnother(), async one => await one.FindObjectAsync(bucket, file), Eos.Facts);

        Assert.Equal(isShown, Assert.IsType<StepDone>(Eos.Do(steps.RunAsync)).Value is not null);
    }

    private List<S3Event> EventsOf(string bucket, uint viewer)
    {
        var answer = Eos.Do(head => new FeedProtocol.ReadChanges(head, bucket, FeedProtocol.Oldest)
        {
            Viewer = viewer,
        });
        var changes = Assert.IsType<FeedProtocol.Changes>(answer).Page.Changes;
        return [.. changes.SelectMany(change => S3Event.Of(change, bucket))];
    }
}
