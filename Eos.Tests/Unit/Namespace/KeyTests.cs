using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests S3 keys and their interaction with the other protocols.</summary>
public sealed class KeyTests
{
    private const string B = BucketInMemory.Path;
    private const uint Owner = BucketInMemory.Owner;

    private readonly BucketInMemory _bucket = new();

    private NamespaceInMemory Eos => _bucket.Eos;

    private IEnumerable<string> Keys => _bucket.List().Select(row => row.Key);

    [Theory]
    [InlineData("", true, 1)]
    [InlineData("/", true, 1)]
    [InlineData("/", false, 41)]
    public void A_listing_sends_no_messages_to_directories_that_are_active_on_this_node(
        string delimiter,
        bool holds,
        int messages
    )
    {
        var awake = new AwakeDirectories();
        for (var i = 0; i < 40; i++)
        {
            _bucket.Put($"{i}/key");
            var folder = Assert.IsType<DirectoryInformation>(Eos.Do(h => new Inform(h, $"{B}/{i}"))).Directory.Id;
            awake.Add(folder, Akka.Actor.ActorRefs.Nobody, () => holds);
            awake.Publish(folder, Akka.Actor.ActorRefs.Nobody, Eos.State(folder));
        }
        var expected = _bucket.List(delimiter: delimiter).Select(row => row.Key);
        var request = new ListKeys(Eos.Head(), _bucket.At(""), delimiter, new("", "", 100, false));
        var sent = 0;
        Eos.BeforeMessage = message => sent += message is KeyCommands.ReadKeys ? 1 : 0;

        var listing = Eos.Do(
            new ListKeysOperation(request, RecycleBin.Keeper, Eos.Facts with { Awake = awake }).RunAsync
        );

        Assert.Equal(expected, Assert.IsType<KeyListing>(listing).Rows.Select(row => row.Key));
        Assert.Equal(messages, sent);
    }

    [Fact]
    public void A_file_gets_a_hidden_name_while_a_directory_needs_its_name()
    {
        _bucket.Put("a");
        _bucket.Put("a/b");

        Assert.Equal([".sys.k#.a", "a"], Eos.Ls(B));
        Assert.Equal(["a", "a/b"], Keys);
        _bucket.Remove("a/b");
        Assert.Equal(EntryKind.File, Assert.IsType<Status>(Eos.Do(h => new Stat(h, $"{B}/a"))).Entry.Kind);
    }

    [Fact]
    public void Empty_directories_that_users_created_or_changed_are_kept_but_not_listed()
    {
        Eos.Must(h => new MakeDirectory(h, $"{B}/own", false, null), Owner);
        string[] keys = ["own/f", "changed/f", "plain/deep/f"];
        foreach (var key in keys)
            _bucket.Put(key);
        Eos.Must(h => new ChangeAttributes(h, $"{B}/changed", NoOptions.Add("user.note", "x"), "", false), Owner);

        foreach (var key in keys)
            _bucket.Remove(key);

        Assert.Equal(["changed", "own"], Eos.Ls(B));
        Assert.Empty(_bucket.List(delimiter: "/"));
    }

    [Fact]
    public void Symlinks_in_a_bucket_are_not_followed_and_the_bucket_must_be_the_authorized_directory()
    {
        Eos.Must(h => new MakeDirectory(h, "/eos/dev/secret", false, 0x1ff));
        Eos.Put("/eos/dev/secret/f");
        Eos.Must(h => new MakeLink(h, $"{B}/out", "/eos/dev/secret", false));
        Eos.Must(h => new MakeLink(h, $"{B}/file", "/eos/dev/secret/f", false));

        Assert.Empty(Keys);
        Assert.Null(_bucket.Find("out/f") ?? _bucket.Find("file") ?? _bucket.Find("../secret/f"));
        Assert.Equal(Errno.Exists, Assert.IsType<Refused>(_bucket.TryPut("out/g", 1)).Why);
        _bucket.Remove("out/f");
        Assert.Equal(["f"], Eos.Ls("/eos/dev/secret"));
        Assert.Equal(
            Errno.Stale,
            Eos.Refusal(h => new FindKey(h, _bucket.At("f") with { Bucket = "/eos/dev/secret" }, ""))
        );
    }

    [Fact]
    public void A_listing_page_queries_no_more_directories_in_a_large_bucket_than_in_a_small_one()
    {
        int QuestionsWith(int folders)
        {
            for (var i = 0; i < folders; i++)
                _bucket.Put($"d{i:d3}/sub/f");
            var before = Eos.SentMessages.Count;
            Assert.Equal(5, _bucket.Page("", "/", new KeyRange("d010", "", 5, false)).Rows.Length);
            Assert.Equal(5, _bucket.Page("", "", new KeyRange("d010", "", 5, false)).Rows.Length);
            return Eos.SentMessages.Count - before;
        }

        Assert.InRange(QuestionsWith(20), QuestionsWith(200), 40);
    }

    [Fact]
    public void Other_users_are_subject_to_directory_permissions()
    {
        _bucket.Put("open/f");
        _bucket.Put("closed/f");
        Eos.Must(h => new ChangeMode(h, $"{B}/closed", 0x1c0), Owner);

        var all = new KeyRange("", "", 9, false);
        Assert.Equal(Errno.AccessDenied, Eos.Refusal(h => new ListKeys(h, _bucket.At(""), "", all), 8));
        Assert.Equal(["closed/", "open/"], _bucket.Page("", "/", all, uid: 8).Rows.Select(row => row.Key));
        Assert.Equal(["open/f"], _bucket.Page("open/", "", all, uid: 8).Rows.Select(row => row.Key));
        Assert.Equal(Errno.AccessDenied, Eos.Refusal(h => new FindKey(h, _bucket.At("closed/f"), ""), 8));
        Assert.Equal(Errno.NotPermitted, Eos.Refusal(h => new PrepareKey(h, _bucket.At("new/f")), 8));
        foreach (var versioning in Enum.GetValues<BucketVersioning>())
            Assert.Equal(
                Errno.NotPermitted,
                ErrnoOf(_bucket.Change("open/f", new KeyChange(KeyAction.Remove, versioning), 8))
            );
        Assert.Equal(["closed/f", "open/f"], Keys);
    }

    [Fact]
    public void A_change_that_expects_different_content_is_rejected()
    {
        _bucket.Put("f");
        var first = _bucket.Find("f")!;
        _bucket.Put("f", 2);

        Assert.Equal(
            Errno.Stale,
            ErrnoOf(_bucket.Change("f", new KeyChange(KeyAction.Remove, default) { Expects = first.Open }))
        );
        Eos.Put($"{B}/{ObjectNames.Unpublished}x", Owner);
        var onlyNew = new KeyChange(KeyAction.Publish, default)
        {
            Source = $"{ObjectNames.Unpublished}x",
            Expects = default(OpenId),
        };
        Assert.Equal(Errno.Stale, ErrnoOf(_bucket.Change("f", onlyNew)));
        Assert.Equal(2ul, _bucket.Find("f")!.Content.Size);
    }

    [Theory]
    [InlineData("8:FULL_CONTROL", "", false)]
    [InlineData("8:READ", "Put,8", false)]
    [InlineData("AllUsers:READ,7:FULL_CONTROL", "Copy,7", true)]
    public void An_update_or_truncation_ends_the_grants_of_an_uploader(string grants, string origin, bool stay)
    {
        foreach (var key in (string[])["updated", "truncated"])
            _bucket.Put(key, 1, (ObjectAttributes.Grants, grants), (ObjectAttributes.Origin, origin));

        Eos.Commit(Assert.IsType<Redirect>(Eos.Do(h => new OpenUpdate(h, $"{B}/updated"), Owner)), 2);
        Eos.Must(h => new TouchFile(h, $"{B}/truncated", true, Truncate: true), Owner);

        Assert.Equal(stay, _bucket.Find("updated")!.Attributes.ContainsKey(ObjectAttributes.Grants));
        Assert.Equal(stay, _bucket.Find("truncated")!.Attributes.ContainsKey(ObjectAttributes.Grants));
    }

    [Fact]
    public void A_write_through_another_protocol_removes_the_ETag_and_the_grants()
    {
        _bucket.Put("f", 1, (ObjectAttributes.ETag, "abc"), (ObjectAttributes.Grants, "AllUsers:READ"));
        _bucket.Put("g", 1, (ObjectAttributes.ETag, "abc"));

        Eos.Put($"{B}/f", Owner);
        Eos.Commit(Assert.IsType<Redirect>(Eos.Do(h => new OpenUpdate(h, $"{B}/g"), Owner)), 1);

        Assert.Empty(_bucket.Find("f")!.Attributes);
        Assert.Empty(_bucket.Find("g")!.Attributes);
    }

    [Theory]
    [InlineData(ObjectAttributes.Retention, "COMPLIANCE,1700000100000", false)]
    [InlineData(ObjectAttributes.Retention, "GOVERNANCE,1700000100000", true)]
    [InlineData(ObjectAttributes.LegalHold, "ON", false)]
    public void A_locked_version_is_protected_from_every_protocol_and_from_root(
        string key,
        string value,
        bool isBypassed
    )
    {
        _bucket.Versioning = BucketVersioning.Enabled;
        _bucket.Put("f", 1, (key, value));
        var id = _bucket.Find("f")!.VersionId();
        Func<Head, IRequest>[] attacks =
        [
            h => new RemoveFile(h, $"{B}/f"),
            h => new OpenWrite(h, $"{B}/f", 1, true, null),
            h => new OpenUpdate(h, $"{B}/f"),
            h => new TouchFile(h, $"{B}/f", true, Truncate: true),
            h => new Rename(h, $"{B}/f", $"{B}/g", true),
            h => new ChangeKey(h, _bucket.At("f"), new KeyChange(KeyAction.Remove, BucketVersioning.Off)),
            h => new ChangeKey(
                h,
                _bucket.At("f"),
                new KeyChange(KeyAction.Remove, BucketVersioning.Enabled) { Version = id }
            ),
        ];

        Assert.All(attacks, attack =>
            Assert.Equal((Errno.NotPermitted, Errno.NotPermitted), (Eos.Refusal(attack), Eos.Refusal(attack, Owner)))
        );
        _bucket.Put("f", 2);
        Eos.Do(h => new RemoveTree(h, B));
        Assert.Equal(1ul, _bucket.Find("f", id)!.Content.Size);
        var bypass = new KeyChange(KeyAction.Remove, BucketVersioning.Enabled)
        {
            Version = id,
            BypassesGovernance = true,
        };
        Assert.Equal(isBypassed, _bucket.Change("f", bypass) is KeyFound);
        Eos.Now += TimeSpan.FromSeconds(101);
        Assert.Equal(key == ObjectAttributes.Retention, _bucket.Remove("f", id) is KeyFound);
    }

    [Fact]
    public void An_upload_that_began_before_a_lock_does_not_replace_the_file()
    {
        var early = Assert.IsType<Redirect>(Eos.Do(h => new OpenWrite(h, $"{B}/f", 9, true, null), Owner));
        _bucket.Put("f", 1, (ObjectAttributes.LegalHold, "ON"));

        Assert.Equal(Errno.NotPermitted, Assert.IsType<FstProtocol.CommitRefused>(Eos.Commit(early, 9)).Why);
        Assert.Equal(1ul, _bucket.Find("f")!.Content.Size);
    }

    [Fact]
    public void Only_the_bucket_owner_can_bypass_governance_retention()
    {
        _bucket.Versioning = BucketVersioning.Enabled;
        _bucket.Put("x/f", 1, (ObjectAttributes.Retention, "GOVERNANCE,1700000100000"));
        Eos.Must(h => new ChangeOwner(h, $"{B}/x", "8", "8", false));
        Eos.Must(h => new ChangeMode(h, $"{B}/x", 0x1ff));
        var bypass = new KeyChange(KeyAction.Remove, BucketVersioning.Enabled)
        {
            Version = _bucket.Find("x/f")!.VersionId(),
            BypassesGovernance = true,
        };

        Assert.Equal(Errno.NotPermitted, ErrnoOf(_bucket.Change("x/f", bypass, 8)));
        Assert.IsType<KeyFound>(_bucket.Change("x/f", bypass));
    }

    [Fact]
    public void An_upload_that_began_before_versioning_was_enabled_keeps_existing_versions()
    {
        _bucket.Versioning = BucketVersioning.Enabled;
        _bucket.Put("f", 1);

        _bucket.Versioning = BucketVersioning.Off;
        _bucket.Put("f", 2);

        Assert.Equal([2ul, 1ul], _bucket.List(versions: true).Select(row => row.File!.Content.Size));
    }

    [Fact]
    public void A_listing_makes_progress_even_if_descending_to_its_start_uses_up_the_query_limit()
    {
        var folder = "";
        for (var level = 0; level < 130; level++, folder += "a/")
        {
            for (var sibling = 0; sibling < 15; sibling++)
                Eos.Do(h => new PrepareKey(h, _bucket.At($"{folder}b{sibling}/f")), Owner);
        }

        _bucket.Put($"{folder}f");

        var page = _bucket.Page("", "", new KeyRange(folder, "", 1000, false));
        Assert.Equal($"{folder}f", Assert.Single(page.Rows).Key);
    }

    [Fact]
    public void A_lifecycle_keeps_the_newest_versions_of_a_key_whose_versions_span_several_pages()
    {
        _bucket.Versioning = BucketVersioning.Enabled;
        const string rules =
            "<LifecycleConfiguration><Rule><ID>1</ID><Status>Enabled</Status><Filter/><NoncurrentVersionExpiration>"
            + "<NoncurrentDays>1</NoncurrentDays><NewerNoncurrentVersions>2</NewerNoncurrentVersions>"
            + "</NoncurrentVersionExpiration></Rule></LifecycleConfiguration>";
        _bucket.Configure(ObjectAttributes.Lifecycle, rules);
        _bucket.Configure(ObjectAttributes.Versioning, "Enabled");
        for (ulong count = 1; count <= 1010; count++)
            _bucket.Put("f", count % 100);

        Assert.Equal(("10 9 8", 0), AfterDays(3));
    }

    [Fact]
    public void A_lifecycle_removes_keys_versions_markers_and_uploads_when_they_expire()
    {
        _bucket.Versioning = BucketVersioning.Enabled;
        const string rules =
            "<LifecycleConfiguration><Rule><ID>1</ID><Status>Enabled</Status><Filter><And><Prefix>log/</Prefix>"
            + "<Tag><Key>k</Key><Value>v</Value></Tag></And></Filter><Expiration><Days>2</Days></Expiration></Rule>"
            + "<Rule><ID>2</ID><Status>Enabled</Status><Filter/><NoncurrentVersionExpiration><NoncurrentDays>1"
            + "</NoncurrentDays></NoncurrentVersionExpiration><AbortIncompleteMultipartUpload><DaysAfterInitiation>1"
            + "</DaysAfterInitiation></AbortIncompleteMultipartUpload><Expiration><ExpiredObjectDeleteMarker>true"
            + "</ExpiredObjectDeleteMarker></Expiration></Rule></LifecycleConfiguration>";
        _bucket.Configure(ObjectAttributes.Lifecycle, rules);
        _bucket.Configure(ObjectAttributes.Versioning, "Enabled");
        _bucket.Put("log/a", 1, (ObjectAttributes.Tags, "k=v"));
        _bucket.Put("log/b", 2);
        _bucket.Put("other", 3, (ObjectAttributes.LegalHold, "ON"));
        _bucket.Put("other", 4);
        _bucket.Put("other", 5, (ObjectAttributes.Tags, "k=v"));
        Eos.Do(h => new PrepareKey(h, _bucket.At("big") with { Upload = "1" }), Owner);

        Assert.Equal(("1 2 5 4 3", 1), AfterDays(0.5));
        Assert.Equal(("1 2 5 3", 0), AfterDays(1));
        Assert.Equal(("0 1 2 5 3", 0), AfterDays(1));
        Assert.Equal(("0 2 5 3", 0), AfterDays(2));
        Assert.Equal(("2 5 3", 0), AfterDays(0));
    }

    [Fact]
    public void The_tracker_removes_an_abandoned_multipart_upload()
    {
        var at = _bucket.At("big") with { Upload = "1" };
        var folder = Assert.IsType<KeyFound>(Eos.Do(h => new PrepareKey(h, at), Owner)).Path;
        foreach (var name in (string[])["+plan", "00001", $"{ObjectNames.Unpublished}x"])
            Eos.Must(h => new TouchFile(h, $"{folder}/{name}", true, Truncate: false), Owner);
        var item = new SourceItem(default, _bucket.Record.Id, null) { Name = $"{ObjectNames.Parts}1" };

        Eos.Now += TimeSpan.FromDays(3);
        Eos.Do(new LeftOverJob(item, Eos.Now, new JobStart(Eos.Head(), Eos.Facts, JobOptions.OfCommand)).RunAsync);

        Assert.Empty(Eos.Ls(B));
    }

    private static Errno ErrnoOf(IFinal answer) => Assert.IsType<Refused>(answer).Why;

    /// <summary>
    /// Advances the clock, applies the lifecycle, and returns the sizes of all versions and the number of uploads.
    /// </summary>
    private (string, int) AfterDays(double days)
    {
        Eos.Now += TimeSpan.FromDays(days);
        Assert.Null(_bucket.Expire());
        var uploads = Assert.IsType<UploadListing>(Eos.Do(h => new ListUploads(h, _bucket.At(""), "")));
        return (
            string.Join(' ', _bucket.List(versions: true).Select(row => row.File!.Content.Size)),
            uploads.Rows.Length
        );
    }
}
