using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests how operations through file protocols affect the keys and versions of an S3 bucket.</summary>
public sealed class ObjectRoleTests
{
    private const string B = BucketInMemory.Path;
    private const uint Owner = BucketInMemory.Owner;

    private readonly BucketInMemory _bucket = new();

    private NamespaceInMemory Eos => _bucket.Eos;

    private string History =>
        string.Join(' ', _bucket.List(versions: true).Select(row => $"{row.Key}:{row.File!.Content.Size}"));

    [Fact]
    public void A_hard_linked_file_is_an_object_and_an_upload_replaces_it_permanently()
    {
        _bucket.Put("f", 1);
        Eos.Must(h => new MountProtocol.MakeHardLink(h, $"{B}/f", "/eos/dev/snapshot"));
        Assert.Equal("f:1", History);

        var tags = NoOptions.Add(ObjectAttributes.Tags, "a=b");
        Assert.IsType<KeyFound>(_bucket.Change("f", new(KeyAction.Describe, default) { Attributes = tags }));
        Assert.Equal("a=b", _bucket.Find("f")!.Attributes[ObjectAttributes.Tags]);

        _bucket.Put("f", 2);
        Eos.Must(h => new RemoveFile(h, "/eos/dev/snapshot"));
        Assert.Equal("f:2", History);
        Assert.Equal(["f"], Eos.Ls(B));
    }

    [Fact]
    public void An_object_takes_over_its_name_when_the_directory_of_that_name_is_removed()
    {
        _bucket.Put("a/f", 1);
        _bucket.Put("a", 2);

        Eos.Do(h => new RemoveTree(h, $"{B}/a"));

        Assert.Equal(["a"], Eos.Ls(B));
        Assert.Equal("a:2", History);
    }

    [Fact]
    public void An_in_place_write_and_a_rename_keep_the_previous_version_under_its_id()
    {
        Enable();
        _bucket.Put("f", 1);
        var first = _bucket.Find("f")!.VersionId();

        Eos.Commit(Assert.IsType<Redirect>(Eos.Do(h => new OpenUpdate(h, $"{B}/f"), Owner)), 2);
        var second = _bucket.Find("f")!.VersionId();
        Eos.Must(h => new Rename(h, $"{B}/f", $"{B}/g", false), Owner);

        Assert.Equal("f:0 f:2 f:1 g:2", History);
        Assert.Equal((1ul, 2ul), (_bucket.Find("f", first)!.Content.Size, _bucket.Find("f", second)!.Content.Size));
        var earlier = Eos.Ls(B).Last(name => EntryRoles.OfName(name) == EntryRole.ObjectVersion);
        Assert.Equal(Errno.NotPermitted, Eos.Refusal(h => new OpenUpdate(h, $"{B}/{earlier}")));
        Eos.MustBeOneTree();
    }

    [Fact]
    public void The_default_retention_prevents_renaming_a_file_and_its_parent_directories()
    {
        Enable();
        _bucket.Configure(ObjectAttributes.ObjectLock, "COMPLIANCE,Days,1");
        Eos.Must(h => new MakeDirectory(h, $"{B}/d", false, null), Owner);
        Eos.Must(h => new Rename(h, $"{B}/d", $"{B}/e", false), Owner);
        Eos.Put($"{B}/e/f", Owner);

        foreach (var path in (string[])[$"{B}/e/f", $"{B}/e", B])
            Assert.Equal(
                ErrorReason.ObjectLock,
                Assert.IsType<Refused>(Eos.Do(h => new Rename(h, path, "/eos/dev/x", false))).Reason
            );
    }

    [Fact]
    public void A_directory_stays_while_the_buckets_that_may_be_locked_in_it_cannot_be_listed()
    {
        Eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, null));
        Eos.Refuses = message => message is DirectoryProtocol.ReadPage;

        Assert.Equal(Errno.TryAgain, Eos.Refusal(h => new Rename(h, "/eos/dev/d", "/eos/dev/e", false)));
    }

    [Fact]
    public void With_versioning_suspended_a_key_has_one_null_version()
    {
        _bucket.Put("f", 1);
        Enable();
        _bucket.Put("f", 2);
        _bucket.Configure(ObjectAttributes.Versioning, "Suspended");

        Eos.Put($"{B}/f", Owner, 3);

        Assert.Equal("f:3 f:2 f:1", History);
        Assert.Single(_bucket.List(versions: true), row => row.File!.IsNullVersion());
    }

    [Fact]
    public void A_null_version_replaced_by_a_delete_marker_moves_to_the_recycle_bin()
    {
        Eos.Must(h => new ChangeAttributes(h, B, NoOptions.Add("sys.recycle", "/eos/dev/proc/recycle"), "", false));
        _bucket.Put("f", 1);
        _bucket.Configure(ObjectAttributes.Versioning, "Suspended");
        _bucket.Versioning = BucketVersioning.Suspended;
        Eos.Deleting = _ => Assert.Fail("the bytes are deleted");

        Assert.IsType<KeyFound>(_bucket.Remove("f"));

        Assert.Equal("f:0", History);
    }

    [Fact]
    public void A_key_with_the_max_name_length_can_have_versions()
    {
        var key = new string('k', EosPath.MaxName);
        _bucket.Put(key, 1);
        Enable();

        Assert.IsType<KeyFound>(_bucket.Remove(key));

        Assert.Equal(1ul, _bucket.Find(key, ObjectAttributes.NullVersion)!.Content.Size);
    }

    [Fact]
    public void Completing_an_upload_twice_creates_one_version()
    {
        Enable();
        var id = ObjectAttributes.DeriveVersionId("upload");
        for (var i = 0; i < 2; i++)
            _bucket.Put("f", 1, (ObjectAttributes.Upload, "upload"), (ObjectAttributes.Versioned, id));

        Assert.Equal([id], _bucket.List(versions: true).Select(row => row.File!.VersionId()));
        Assert.Equal(["f"], Eos.Ls(B));
    }

    [Fact]
    public void Paging_lists_each_version_once_even_if_listed_versions_are_removed_between_pages() =>
        Seeds.ForAll(30, random =>
        {
            var bucket = new BucketInMemory { Versioning = BucketVersioning.Enabled };
            for (var i = 0; i < 12; i++)
                bucket.Put(
                    $"k{random.Next(2)}",
                    1,
                    (ObjectAttributes.Versioned, ObjectAttributes.DeriveVersionId($"{i}"))
                );
            var all = bucket.List(versions: true).ConvertAll(row => row.File!.VersionId());

            var (listed, size) = (new List<string>(), random.Next(1, 5));
            for (KeyRange? range = new("", "", size + 1, true); range is not null; )
            {
                var rows = bucket.Page("", "", range).Rows;
                listed.AddRange(rows.Take(size).Select(row => row.File!.VersionId()));
                range =
                    rows.Length > size && rows[size - 1] is var last
                        ? range with
                        {
                            From = last.Key,
                            AfterVersion = KeyRange.MarkerOf(
                                last.File!,
                                rows[size].Key == last.Key ? rows[size].File : null
                            ),
                        }
                        : null;
                foreach (var row in rows.Take(size).Where(_ => random.Next(3) > 0))
                    bucket.Remove(row.Key, row.File!.VersionId());
            }

            Assert.Equal(all, listed);
        });

    [Fact]
    public void An_in_place_write_in_a_suspended_bucket_keeps_the_old_contents_under_the_old_id()
    {
        Enable();
        _bucket.Put("f", 1);
        var first = _bucket.Find("f")!.VersionId();
        _bucket.Configure(ObjectAttributes.Versioning, "Suspended");

        Eos.Commit(Assert.IsType<Redirect>(Eos.Do(h => new OpenUpdate(h, $"{B}/f"), Owner)), 2);

        Assert.Equal(1ul, _bucket.Find("f", first)!.Content.Size);
    }

    [Theory]
    [InlineData("put", "f:2 f:1")]
    [InlineData("rm", "f:0 f:1")]
    [InlineData("hold", "f:1")]
    public void A_hard_link_becomes_an_independent_file_before_it_is_versioned_or_locked(string how, string history)
    {
        _bucket.Put("f", 1);
        Eos.Must(h => new MountProtocol.MakeHardLink(h, $"{B}/f", "/eos/dev/other"));
        Enable();

        var hold = new KeyChange(KeyAction.Describe, BucketVersioning.Enabled)
        {
            Attributes = NoOptions.Add(ObjectAttributes.LegalHold, "ON"),
        };
        Assert.IsNotType<Refused>(
            how switch
            {
                "put" => _bucket.TryPut("f", 2),
                "rm" => Eos.Do(h => new RemoveFile(h, $"{B}/f"), Owner),
                _ => _bucket.Change("f", hold),
            }
        );
        Eos.Put("/eos/dev/other", size: 9);

        Assert.Equal(history, History);
        Assert.Equal(how == "hold", _bucket.Remove("f", ObjectAttributes.NullVersion) is Refused);
    }

    [Fact]
    public void A_dry_run_of_a_recursive_removal_fails_with_NotEmpty_if_versions_would_remain()
    {
        Enable();
        _bucket.Put("d/f", 1);

        Assert.Equal(
            Errno.NotEmpty,
            Eos.Refusal(h => new RemoveTree(h, $"{B}/d") { IsTrial = true, KeepsHistory = true })
        );
        Assert.Equal("d/f:1", History);
    }

    private void Enable()
    {
        _bucket.Configure(ObjectAttributes.Versioning, "Enabled");
        _bucket.Versioning = BucketVersioning.Enabled;
    }
}
