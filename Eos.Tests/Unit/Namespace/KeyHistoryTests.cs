using Eos.Api;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests that changes made through file protocols preserve a bucket's S3 versions.</summary>
public sealed class KeyHistoryTests
{
    private const string B = BucketInMemory.Path;
    private const uint Owner = BucketInMemory.Owner;

    private readonly BucketInMemory _bucket = new() { Versioning = BucketVersioning.Enabled };
    private readonly List<FileId> _deleted = [];

    public KeyHistoryTests()
    {
        _bucket.Configure(ObjectAttributes.Versioning, "Enabled");
        _bucket.Put("d/f", 1);
        _bucket.Put("d/f", 2);
        Eos.Deleting = order => _deleted.AddRange(order.Files);
    }

    private NamespaceInMemory Eos => _bucket.Eos;

    /// <summary>The sizes of all versions, newest first. A delete marker has size 0.</summary>
    private string History => string.Join(' ', _bucket.List(versions: true).Select(row => row.File!.Content.Size));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Removing_a_file_or_directory_keeps_its_versions_behind_a_delete_marker(bool hasBin)
    {
        if (hasBin)
            Eos.Must(h => new ChangeAttributes(
                h,
                B,
                NoOptions.Add(RecycleBin.Key, "/eos/dev/proc/recycle"),
                "",
                false
            ));
        _bucket.Put("g", 3);
        Eos.Put($"{B}/d/plain", Owner, 9);

        Eos.Must(h => new RemoveFile(h, $"{B}/g"), Owner);
        var tree = Assert.IsType<TreeDone>(Eos.Do(h => new RemoveTree(h, $"{B}/d"), Owner));

        Assert.Equal((2ul, 1ul), (tree.Files, tree.Faults));
        Assert.Empty(_bucket.List());
        Assert.Equal("0 2 1 0 9 0 3", History);
        Assert.Empty(_deleted);
    }

    [Fact]
    public void A_file_that_is_overwritten_or_renamed_over_is_kept_as_a_version()
    {
        var replaced = _bucket.Find("d/f")!.VersionId();
        Eos.Put($"{B}/d/f", Owner, 3);
        Eos.Put($"{B}/d/.f.tmp", Owner, 4);
        Eos.Must(h => new Rename(h, $"{B}/d/.f.tmp", $"{B}/d/f", true), Owner);
        Eos.Put($"{B}/far", Owner, 5);
        Eos.Must(h => new Rename(h, $"{B}/far", $"{B}/d/f", true), Owner);
        Eos.Must(h => new MakeLink(h, $"{B}/d/f", "elsewhere", true), Owner);

        Assert.Equal("5 4 3 2 1", History);
        Assert.Equal(2ul, _bucket.Find("d/f", replaced)!.Content.Size);
        Assert.Empty(_deleted);
        Eos.MustBeOneTree();
    }

    [Theory]
    [InlineData("upload")]
    [InlineData("made/.f.tmp")]
    [InlineData("far")]
    public void An_unversioned_object_in_a_directory_made_by_mkdir_is_kept_when_replaced(string source)
    {
        Eos.Must(h => new MakeDirectory(h, $"{B}/made", false, null), Owner);
        _bucket.Versioning = BucketVersioning.Off;
        _bucket.Put("made/f", 3, (ObjectAttributes.ETag, "3"));

        Eos.Put($"{B}/{(source == "upload" ? "made/f" : source)}", Owner, 4);
        if (source != "upload")
            Eos.Must(h => new Rename(h, $"{B}/{source}", $"{B}/made/f", true), Owner);

        Assert.Equal("2 1 4 3", History);
        Assert.Equal(3ul, _bucket.Find("made/f", ObjectAttributes.NullVersion)!.Content.Size);
        Assert.Empty(_deleted);
        Eos.MustBeOneTree();
    }

    [Fact]
    public void A_mount_that_truncates_and_rewrites_a_file_creates_one_version()
    {
        foreach (var size in (ulong[])[0, 3])
        {
            var old = _bucket.Find("d/f")!.Id;
            var open = Eos.Do(
                h => new OpenWrite(h, $"{B}/d/f", size, true, null)
                {
                    Replaces = old,
                    Metadata = new() { Continues = true },
                },
                Owner
            );
            Eos.Commit(Assert.IsType<Redirect>(open), size);
        }

        Assert.Equal("3 2 1", History);
        Assert.False(_bucket.Find("d/f")!.IsNullVersion());
    }

    [Fact]
    public void A_version_cannot_be_removed_renamed_or_replaced_through_its_stored_name()
    {
        var version = $"{B}/d/{Eos.Ls($"{B}/d")[0]}";
        Func<Head, IRequest>[] requests =
        [
            h => new RemoveFile(h, version),
            h => new RemoveTree(h, version),
            h => new Rename(h, version, $"{B}/out", false),
            h => new OpenWrite(h, version, 1, true, null),
            h => new TouchFile(h, version, true, Truncate: true),
        ];

        Assert.All(requests, request => Assert.Equal(Errno.NotPermitted, Eos.Refusal(request)));
        Assert.Equal("2 1", History);
    }

    [Fact]
    public void A_whole_bucket_and_a_file_moved_out_of_it_are_removed_permanently()
    {
        Eos.Must(h => new Rename(h, $"{B}/d/f", "/eos/dev/f", false));
        Eos.Put("/eos/dev/f");
        Eos.Must(h => new RemoveFile(h, "/eos/dev/f"));
        Eos.Do(h => new RemoveTree(h, B));

        Assert.Equal(["s3"], Eos.Ls("/eos/dev"));
    }

    [Theory]
    [InlineData("/eos/dev/above")]
    [InlineData("/eos/dev/above/b")]
    public void A_client_that_cannot_see_versions_does_not_remove_them_with_their_bucket(string tree)
    {
        _bucket.Versioning = BucketVersioning.Off;
        _bucket.Put("older", 3, (ObjectAttributes.ETag, "3"));
        Eos.Must(h => new MakeDirectory(h, "/eos/dev/above", false, null));
        Eos.Must(h => new Rename(h, B, "/eos/dev/above/b", false));

        Eos.Do(h => new RemoveTree(h, tree) { KeepsHistory = true });

        Eos.Must(h => new Rename(h, "/eos/dev/above/b", B, false));
        Assert.Equal("0 2 1 0 3", History);
    }

    [Fact]
    public void A_directory_that_has_only_its_folder_marker_is_empty()
    {
        _bucket.Put("kept/");
        _bucket.Versioning = BucketVersioning.Off;
        _bucket.Put("empty/");

        Eos.Must(h => new RemoveDirectory(h, $"{B}/empty"), Owner);

        Assert.Equal(Errno.NotEmpty, Eos.Refusal(h => new RemoveDirectory(h, $"{B}/kept"), Owner));
    }
}
