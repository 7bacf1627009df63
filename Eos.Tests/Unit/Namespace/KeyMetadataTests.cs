using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests when copying an object onto itself keeps the existing file.</summary>
public sealed class KeyMetadataTests
{
    private const string B = BucketInMemory.Path;

    private static readonly KeyChange Replace = new(KeyAction.ReplaceMetadata, BucketVersioning.Off);

    private readonly BucketInMemory _bucket = new();

    private NamespaceInMemory Eos => _bucket.Eos;

    [Fact]
    public void Replacing_metadata_keeps_the_replicas_and_counts_as_a_write_for_lifecycle_and_feed()
    {
        _bucket.Put("f", 3, (ObjectAttributes.ETag, "abc"), (ObjectAttributes.Tags, "a=b"));
        var before = _bucket.Find("f")!;
        Eos.Damage(_bucket.Record.Id, s => s with { Self = s.Self! with { Tree = s.Self.Id } });
        Eos.Deleting = _ => Assert.Fail("a replica is deleted");
        Eos.Now += TimeSpan.FromDays(1);

        Assert.IsType<KeyFound>(_bucket.Change("f", Replace));

        var after = _bucket.Find("f")!;
        Assert.Equal((before.Id, before.Open, Eos.Now), (after.Id, after.Open, after.StoredAt()));
        Assert.Equal([ObjectAttributes.ETag], after.Attributes.Keys);
        Assert.Equal(ChangeKind.Written, Assert.Single(Eos.Feed).Kind);
    }

    [Fact]
    public void Replacing_metadata_in_place_fails_for_locks_links_versioning_and_other_owners()
    {
        _bucket.Put("held", 3, (ObjectAttributes.LegalHold, "ON"));
        _bucket.Put("linked");
        _bucket.Put("f");
        Eos.Do(h => new MountProtocol.MakeHardLink(h, $"{B}/linked", $"{B}/second"));

        Assert.Equal(Errno.NotPermitted, ErrorOf("held"));
        Assert.Equal(Errno.NotSupported, ErrorOf("linked"));
        Assert.Equal(Errno.NotSupported, ErrorOf("f", uid: 0));
        Eos.Must(h => new ChangeAttributes(h, B, NoOptions.Add("sys.versioning", "2"), "", false));
        Eos.ClearPathCache();
        Assert.Equal(Errno.NotSupported, ErrorOf("f"));
    }

    private Errno ErrorOf(string key, uint uid = BucketInMemory.Owner) =>
        Assert.IsType<Refused>(_bucket.Change(key, Replace, uid)).Why;
}
