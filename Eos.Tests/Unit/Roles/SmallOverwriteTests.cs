using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests small S3 objects that replace an existing object at commit, without staging.</summary>
public sealed class SmallOverwriteTests
{
    private const string B = BucketInMemory.Path;
    private const uint Owner = BucketInMemory.Owner;

    private readonly BucketInMemory _bucket = new();

    private NamespaceInMemory Eos => _bucket.Eos;

    [Fact]
    public void A_direct_overwrite_gets_the_same_attributes_as_a_staged_upload()
    {
        foreach (var key in (string[])["direct", "staged"])
        {
            _bucket.Put(key, 1, (ObjectAttributes.Tags, "old=1"), (ObjectAttributes.ETag, "old"));
            Eos.Must(h => new ChangeAttributes(h, $"{B}/{key}", NoOptions.Add("user.note", "x"), "", false), Owner);
        }

        Assert.IsType<FstProtocol.Committed>(Eos.Commit(Assert.IsType<Redirect>(Open("direct")), 2));
        _bucket.Put("staged", 2, (ObjectAttributes.ETag, "new"));

        var (direct, staged) = (_bucket.Find("direct")!, _bucket.Find("staged")!);
        Assert.Equal(staged.Attributes, direct.Attributes);
        Assert.Equal((staged.Owner, staged.Mode, 2ul), (direct.Owner, direct.Mode, direct.Content.Size));
    }

    [Fact]
    public void A_direct_overwrite_is_rejected_for_links_versioned_objects_and_files_being_uploaded()
    {
        foreach (var key in (string[])["target", "shared", "busy"])
            _bucket.Put(key);
        Eos.Must(h => new MakeLink(h, $"{B}/symbolic", $"{B}/target", false), Owner);
        Eos.Must(h => new MountProtocol.MakeHardLink(h, $"{B}/shared", $"{B}/hard"), Owner);
        Assert.IsType<Redirect>(Eos.Do(h => new OpenWrite(h, $"{B}/busy", null, true, null), Owner));
        _bucket.Versioning = BucketVersioning.Enabled;
        _bucket.Put("versioned");

        Assert.All((string[])["symbolic", "shared", "hard", "busy", "versioned"], key =>
            Assert.Equal(Errno.Exists, Assert.IsType<Refused>(Open(key)).Why)
        );
    }

    [Theory]
    [InlineData(false, Errno.Exists)]
    [InlineData(true, Errno.Stale)]
    public void A_direct_overwrite_does_not_replace_a_file_that_was_written_after_its_open(bool existed, Errno error)
    {
        if (existed)
            _bucket.Put("f");
        var open = Assert.IsType<Redirect>(Open("f"));
        _bucket.Put("f", 5);

        Assert.Equal(error, Assert.IsType<FstProtocol.CommitRefused>(Eos.Commit(open, 2)).Why);
        Assert.Equal(5ul, _bucket.Find("f")!.Content.Size);
    }

    private IFinal Open(string key) =>
        Eos.Do(
            h => new OpenWrite(h, $"{B}/{key}", 2, false, null)
            {
                Metadata = new() { OfNewKey = NoOptions.Add(ObjectAttributes.ETag, "new") },
            },
            Owner
        );
}
