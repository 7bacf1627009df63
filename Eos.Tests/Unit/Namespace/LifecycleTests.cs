using System.Xml.Linq;
using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests that a lifecycle configuration removes only what the bucket's owner requested.</summary>
public sealed class LifecycleTests
{
    private const string B = BucketInMemory.Path,
        After30Days = "<Expiration><Days>30</Days></Expiration>";

    private const uint Owner = BucketInMemory.Owner;

    private static readonly Instant LongAgo = new(1_000_000_000_000_000_000);

    private readonly BucketInMemory _bucket = new();

    private NamespaceInMemory Eos => _bucket.Eos;

    [Fact]
    public void An_object_ages_from_when_it_was_stored_regardless_of_its_mtime()
    {
        _bucket.Configure(ObjectAttributes.Lifecycle, Lifecycle(After30Days));
        _bucket.Put("old", 1, (ObjectAttributes.ETag, "1"));
        _bucket.Put("overwritten", 2, (ObjectAttributes.ETag, "2"));
        Eos.Now += TimeSpan.FromDays(29);
        Eos.AddFilesystem(1);
        PutWithOldTime("overwritten", 3);
        PutWithOldTime("copied", 4);
        _bucket.Put("touched", 5, (ObjectAttributes.ETag, "5"));
        Eos.Must(h => new MountProtocol.ChangeTimes(h, $"{B}/touched", null, LongAgo), Owner);
        Eos.Must(h => new MountProtocol.ChangeTimes(h, $"{B}/old", null, Eos.Now + TimeSpan.FromDays(999)), Owner);

        Assert.Equal("4 3 5", SizesAfter(days: 2));
        Assert.Equal("", SizesAfter(days: 29));
    }

    [Fact]
    public void A_version_ages_from_when_it_was_replaced_regardless_of_its_successors_mtime()
    {
        const string rule =
            "<NoncurrentVersionExpiration><NoncurrentDays>30</NoncurrentDays></NoncurrentVersionExpiration>";
        _bucket.Versioning = BucketVersioning.Enabled;
        _bucket.Configure(ObjectAttributes.Versioning, "Enabled");
        _bucket.Configure(ObjectAttributes.Lifecycle, Lifecycle(rule));
        _bucket.Put("photo", 1, (ObjectAttributes.ETag, "1"));
        Eos.Now += TimeSpan.FromDays(100);
        Eos.AddFilesystem(1);
        PutWithOldTime("photo", 2);

        Assert.Equal("2 1", SizesAfter(days: 29));
        Assert.Equal("2", SizesAfter(days: 2));
    }

    [Fact]
    public void No_lifecycle_is_applied_to_a_directory_that_is_not_a_bucket()
    {
        _bucket.Configure(ObjectAttributes.Lifecycle, Lifecycle(After30Days));
        _bucket.Put("saved", 1);
        Eos.Must(h => new RemoveFile(h, BucketInMemory.Link));

        // Another user's link cannot be created among the buckets, but it can be moved there.
        Eos.Must(h => new MakeDirectory(h, "/eos/dev/tmp", false, 0x1ff));
        Eos.Must(h => new MakeLink(h, "/eos/dev/tmp/link", B, false), Owner + 1);
        Eos.Must(h => new Rename(h, "/eos/dev/tmp/link", BucketInMemory.Link, false));
        Assert.Equal("1", SizesAfter(days: 40));

        Eos.Must(h => new MakeLink(h, $"{BucketInMemory.Link}-own", B, false), Owner);
        Assert.Equal("", SizesAfter(days: 0));
    }

    [Theory]
    [InlineData("user.s3.lifecycle")]
    [InlineData("user.s3.versioning")]
    [InlineData("user.s3.object-lock")]
    [InlineData("user.s3.grants")]
    [InlineData("user.s3.cors")]
    public void Bucket_settings_cannot_be_changed_as_extended_attributes(string key)
    {
        _bucket.Configure(key, "stored");
        Func<Head, IRequest>[] requests =
        [
            h => new ChangeAttributes(h, B, NoOptions.Add(key, "other"), "", false),
            h => new ChangeAttributes(h, B, NoOptions, key, false),
            h => new ChangeAttributes(h, "/eos/dev", NoOptions, key, false) { Recursive = true },
        ];

        foreach (var uid in (uint[])[0, Owner])
            Assert.All(requests, request => Assert.Equal(Errno.NotPermitted, Eos.Refusal(request, uid)));
        Assert.Equal("stored", _bucket.Record.Attributes[key]);
    }

    [Theory]
    [InlineData("<Filter><prefix>tmp/</prefix></Filter>")]
    [InlineData("<Filters><Prefix>tmp/</Prefix></Filters>")]
    [InlineData("<Filter>tmp/</Filter>")]
    [InlineData("<Filter><And/></Filter>")]
    [InlineData("<Filter><Tag/></Filter>")]
    [InlineData("<Filter/><Filter><Prefix>tmp/</Prefix></Filter>")]
    [InlineData("<Filter><And><And><Prefix>tmp/</Prefix></And></And></Filter>")]
    [InlineData("<Filter><And><Prefix/><Tags><Key>k</Key></Tags></And></Filter>")]
    [InlineData("<Filter><Prefix><Value/></Prefix></Filter>")]
    [InlineData("<Filter/><ObjectSizeGreaterThan>9</ObjectSizeGreaterThan>")]
    public void A_misspelled_rule_is_rejected_and_removes_nothing_if_already_stored(string filter)
    {
        var text = Lifecycle(filter + After30Days, $"<Filter><Prefix>log/</Prefix></Filter>{After30Days}");
        var refusal = Assert.Throws<EosException>(() => ExpiryRule.Validate(XElement.Parse(text)));
        Assert.Equal(Errno.BadMessage, refusal.Why);

        _bucket.Configure(ObjectAttributes.Lifecycle, text);
        _bucket.Put("log/a");
        _bucket.Put("thesis");
        Eos.Now += TimeSpan.FromDays(40);

        Assert.Contains("rule '0' is ignored", _bucket.Expire()?.Text);
        Assert.Equal(["thesis"], _bucket.List().Select(row => row.Key));
    }

    private static string Lifecycle(params string[] rules)
    {
        var all = rules.Select((rule, id) => $"<Rule><ID>{id}</ID><Status>Enabled</Status>{rule}</Rule>");
        return $"<LifecycleConfiguration>{string.Concat(all)}</LifecycleConfiguration>";
    }

    private void PutWithOldTime(string name, ulong size)
    {
        var open = Assert.IsType<Redirect>(Eos.Do(h => new OpenWrite(h, $"{B}/{name}", size, true, null), Owner));
        Eos.Commit(open, size, modified: LongAgo);
    }

    /// <summary>
    /// Advances the clock, applies the lifecycle, and returns the sizes of all versions in key order.
    /// </summary>
    private string SizesAfter(int days)
    {
        Eos.Now += TimeSpan.FromDays(days);
        Assert.Null(_bucket.Expire());
        return string.Join(' ', _bucket.List(versions: true).Select(row => row.File!.Content.Size));
    }
}
