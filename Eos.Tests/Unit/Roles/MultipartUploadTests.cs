using Eos.Api;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Api.KeyProtocol;
using static Eos.Api.UploadProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests the records and parts of S3 multipart uploads in the directories of their keys.</summary>
public sealed class MultipartUploadTests
{
    private const string B = BucketInMemory.Path;
    private const uint Owner = BucketInMemory.Owner,
        Other = 8;

    private readonly BucketInMemory _bucket = new();
    private int _ids;

    private NamespaceInMemory Eos => _bucket.Eos;

    [Fact]
    public void An_only_part_becomes_the_object_whose_age_counts_from_the_completion()
    {
        var upload = Begin("a/f");
        var part = PutPart(upload, 7, size: 5);
        Assert.Empty(_bucket.List());
        Eos.Now += TimeSpan.FromDays(1);

        Assert.IsType<KeyFound>(Complete(upload, part));

        var file = _bucket.Find("a/f")!;
        Assert.Equal(
            (part.File.Id, 5ul, Eos.Now, Eos.Now),
            (file.Id, file.Content.Size, file.StoredAt(), file.Times.Modified)
        );
        Assert.Equal([ObjectAttributes.ETag], file.Attributes.Keys);
        Assert.Equal(["f"], Eos.Ls($"{B}/a"));
        Assert.Empty(ListUploads());
    }

    [Fact]
    public void An_upload_ends_once_and_takes_no_part_after_that()
    {
        var upload = Begin("f");
        var part = PutPart(upload, 1);
        var late = Assert.IsType<Redirect>(Eos.Do(h => OpenPart(h, upload, 2), Owner));
        var completion = new ChangeKey(Eos.HeadOfAnother(Owner), _bucket.At("f"), CompletionOf(upload, part));

        Assert.IsType<KeyFound>(Eos.Do(completion));

        Assert.IsType<KeyFound>(Eos.Do(completion));
        Assert.Equal(Errno.NoEntry, ErrnoOf(Complete(upload, part)));
        Assert.Equal(Errno.NoEntry, Assert.IsType<FstProtocol.CommitRefused>(Eos.Commit(late, 3)).Why);
        Assert.Equal(Errno.NoEntry, Eos.Refusal(h => OpenPart(h, upload, 2), Owner));
        Assert.Equal(Errno.NoEntry, Eos.Refusal(h => new DropUpload(h, upload), Owner));
        Assert.Equal(["f"], Eos.Ls(B));
    }

    [Fact]
    public void A_rejected_completion_leaves_the_upload_as_it_was()
    {
        _bucket.Put("f");
        var upload = Begin("f");
        var replaced = PutPart(upload, 1);
        var part = PutPart(upload, 1);
        var commits = Eos.Commits;

        Assert.Equal(Errno.Stale, ErrnoOf(Complete(upload, replaced)));
        Assert.Equal(
            Errno.Stale,
            ErrnoOf(_bucket.Change("f", CompletionOf(upload, part) with { Expects = default(OpenId) }))
        );

        Assert.Equal(commits, Eos.Commits);
        Assert.IsType<KeyFound>(Complete(upload, part));
    }

    [Fact]
    public void Only_the_object_has_a_minimum_size_and_versions()
    {
        Set("sys.forced.minsize", "5");
        Set("sys.versioning", "3");
        _bucket.Configure(ObjectAttributes.Versioning, "Enabled");
        _bucket.Versioning = BucketVersioning.Enabled;
        _bucket.Put("f", 6);
        var upload = Begin("f");

        Assert.Equal(Errno.Invalid, ErrnoOf(Complete(upload, PutPart(upload, 1, size: 1))));
        Assert.IsType<FstProtocol.Committed>(
            Eos.Commit(Assert.IsType<Redirect>(Eos.Do(h => OpenPart(h, upload, 1), Owner)), 3)
        );
        Assert.Equal(3, Eos.Ls(B).Count);
        Assert.IsType<KeyFound>(Complete(upload, PutPart(upload, 1, size: 5)));

        Assert.Equal([5ul, 6ul], _bucket.List(versions: true).Select(row => row.File!.Content.Size));
    }

    [Fact]
    public void The_right_to_create_suffices_for_ones_own_upload_and_gives_nothing_else()
    {
        Set("sys.acl", $"u:{Other}:rwox");
        var (own, foreign) = (Begin("f", Other), Begin("g"));
        PutPart(own, 1, uid: Other);

        Assert.IsType<KeyFound>(Complete(own, PutPart(own, 1, uid: Other), Other));

        Assert.Equal(Errno.NotPermitted, Eos.Refusal(h => new DropUpload(h, foreign), Other));
        Assert.Equal(Errno.NotPermitted, ErrnoOf(Complete(foreign, PutPart(foreign, 1, uid: Other), Other)));
        var again = Begin("f", Other);
        Assert.Equal(Errno.NotPermitted, ErrnoOf(Complete(again, PutPart(again, 1, uid: Other), Other)));
        Eos.Must(h => new DropUpload(h, again), Other);
    }

    [Fact]
    public void The_part_of_another_user_must_be_joined_and_another_key_has_no_such_upload()
    {
        var upload = Begin("f");
        PutPart(upload, 1);

        Assert.False(Find(upload).MustJoin);
        Assert.True(Find(upload, uid: 0).MustJoin);
        Assert.Null(Find(upload with { Key = "g" }).Record);
        Assert.Null(Find(upload with { Key = "a/f" }).Record);
    }

    [Fact]
    public void An_abort_removes_any_number_of_parts_and_the_directories_of_the_key()
    {
        var upload = Begin("a/b/f");
        for (var number = 1; number <= (2 * UploadRules.MaxRemovedParts) + 1; number++)
            PutPart(upload, number);
        var page = Assert.IsType<UploadFound>(Eos.Do(h => new FindUpload(h, upload, 99, 3), Owner));
        Assert.Equal([99, 100, 101], page.Parts.Select(part => part.Number));
        Assert.True(page.More);

        Eos.Must(h => new DropUpload(h, upload), Owner);

        Assert.Empty(Eos.Ls(B));
        Assert.Empty(ListUploads());
    }

    [Fact]
    public async Task A_completion_removes_more_unused_parts_than_one_decision_can()
    {
        var at = Begin("f");
        for (var number = 1; number <= UploadRules.MaxRemovedParts + 2; number++)
            PutPart(at, number);
        await using var client = new EosClient(new LinkInMemory(Eos), Eos.Head(Owner).Claim);
        var upload = (await MultipartUpload.FindAsync(client, at, PartRange.All, null, default))!;

        await upload.CompleteAsync(new(client, _bucket.At("f"), default), [upload.Parts[0].Part], NoOptions, default);

        Assert.Equal(["f"], Eos.Ls(B));
    }

    [Fact]
    public void A_listing_has_the_uploads_of_both_formats_but_none_whose_directory_has_left_the_bucket()
    {
        Assert.IsType<KeyFound>(Eos.Do(new PrepareKey(Eos.Head(Owner), _bucket.At("old") with { Upload = "1" })));
        Assert.Equal([$"{ObjectNames.Parts}1"], Eos.Ls(B));
        string[] keys = [.. Enumerable.Range(0, 600).Select(n => $"{(n is > 10 and < 590 ? "moved" : n % 3)}/{n}")];
        foreach (var key in keys)
            Begin(key);
        Assert.Equal(["old", .. keys], ListUploads());

        Eos.Must(h => new Rename(h, $"{B}/moved", $"{B}/renamed", false));
        Assert.Equal(["old", .. keys], ListUploads());
        Eos.Must(h => new Rename(h, $"{B}/renamed", "/eos/dev/elsewhere", false));

        Assert.Equal(["old", .. keys[..11], .. keys[590..]], ListUploads());
    }

    [Fact]
    public void A_listing_with_a_prefix_does_not_visit_the_directories_of_other_uploads()
    {
        foreach (var n in Enumerable.Range(0, 600))
            Begin($"uploads/{n}/data");
        var before = Eos.IndexReads;

        Assert.Equal(["uploads/599/data"], ListUploads("uploads/599/"));

        Assert.InRange(Eos.IndexReads - before, 1, 10);
    }

    [Fact]
    public void A_refused_page_fails_a_listing()
    {
        Begin("f");
        Eos.Refuses = message => message is DirectoryProtocol.ReadPage;

        var reply = Eos.Do(h => new ListUploads(h, _bucket.At(""), ""), Owner);

        Assert.Equal(Errno.TryAgain, Assert.IsType<Refused>(reply).Why);
    }

    [Fact]
    public void A_new_upload_does_not_follow_a_cached_directory_that_was_renamed()
    {
        var moved = Begin("a/f");
        Eos.AtAnotherGateway(() => Eos.Must(h => new Rename(h, $"{B}/a", $"{B}/b", false)));
        Assert.Equal($"{B}/b", Find(moved).MovedTo?.Bucket);

        var upload = Begin("a/f");

        Assert.IsType<KeyFound>(Complete(upload, PutPart(upload, 1)));
        Eos.ClearPathCache();
        Assert.Equal(["a/f"], _bucket.List().Select(row => row.Key));
    }

    [Fact]
    public void A_moved_upload_is_found_only_by_its_key_and_with_access_to_its_directory()
    {
        var upload = Begin("a/f");
        Eos.Must(h => new MakeDirectory(h, $"{B}/closed", false, Modes.Parse("700")));
        Eos.Must(h => new Rename(h, $"{B}/a", $"{B}/closed/a", false));

        Assert.Equal(Errno.AccessDenied, Eos.Refusal(h => new FindUpload(h, upload, 1, 1), Owner));
        Assert.Equal(Errno.AccessDenied, Eos.Refusal(h => new DropUpload(h, upload), Owner));
        Assert.Equal(Errno.NoEntry, Eos.Refusal(h => new DropUpload(h, upload with { Key = "a/g" })));
        Eos.Must(h => new DropUpload(h, upload));
        Assert.Empty(Eos.Ls($"{B}/closed/a"));
    }

    [Fact]
    public void An_id_that_is_reused_in_another_directory_does_not_hide_the_first_upload()
    {
        Begin("a/f");
        _ids--;
        var second = Begin("b/f");
        Eos.Must(h => new DropUpload(h, second), Owner);
        Assert.Equal(["a/f"], ListUploads());
    }

    [Fact]
    public void Rmdir_moves_uploads_up_as_far_as_the_bucket()
    {
        _bucket.Put("a/");
        var upload = Begin("a/b/f");
        var part = PutPart(upload, 1);

        Eos.Must(h => new RemoveDirectory(h, $"{B}/a/b"), Owner);
        Eos.Must(h => new RemoveDirectory(h, $"{B}/a"), Owner);

        Assert.Equal(Errno.NotEmpty, Eos.Refusal(h => new RemoveDirectory(h, B)));
        Assert.Equal((B, part.File.Id), (Find(upload).Folder, Find(upload).Parts[0].File.Id));
        Eos.MustBeOneTree();
    }

    [Fact]
    public void Rmdir_moves_no_upload_for_a_stranger_from_among_files_or_to_more_readers()
    {
        var upload = Begin("a/f");
        Assert.Equal(Errno.NotPermitted, Eos.Refusal(h => new RemoveDirectory(h, $"{B}/a"), Other));
        Eos.Put($"{B}/a/z", Owner);
        Assert.Equal(Errno.NotEmpty, Eos.Refusal(h => new RemoveDirectory(h, $"{B}/a"), Owner));
        Eos.Must(h => new RemoveFile(h, $"{B}/a/z"), Owner);
        Eos.Must(h => new ChangeMode(h, $"{B}/a", Modes.Parse("700")), Owner);
        Assert.Equal(Errno.NotEmpty, Eos.Refusal(h => new RemoveDirectory(h, $"{B}/a"), Owner));

        Assert.Equal($"{B}/a", Find(upload).Folder);
    }

    [Fact]
    public void A_lifecycle_rule_aborts_the_uploads_under_its_prefix()
    {
        _bucket.Configure(
            ObjectAttributes.Lifecycle,
            "<LifecycleConfiguration><Rule><ID>1</ID><Status>Enabled</Status><Filter><Prefix>tmp/</Prefix></Filter>"
                + "<AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation>"
                + "</AbortIncompleteMultipartUpload></Rule></LifecycleConfiguration>"
        );
        PutPart(Begin("tmp/a/f"), 1);
        Begin("kept/f");
        Eos.Now += TimeSpan.FromDays(3);

        Assert.Null(_bucket.Expire());

        Assert.Equal(["kept/f"], ListUploads());
        Assert.Equal(["kept"], Eos.Ls(B));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("renamed")]
    public void The_tracker_removes_an_upload_once_all_its_parts_are_old(string folder)
    {
        var upload = Begin("a/f");
        PutPart(upload, 1);
        var oldest = Eos.Now;
        Eos.Now += TimeSpan.FromSeconds(1);
        PutPart(upload, 2);
        if (folder != "a")
            Eos.Must(h => new Rename(h, $"{B}/a", $"{B}/{folder}", false));

        Track($"{B}/{folder}", oldest);
        Assert.Equal(3, Eos.Ls($"{B}/{folder}").Count);

        Track($"{B}/{folder}", Eos.Now);
        Assert.Empty(Eos.Ls(folder == "a" ? B : $"{B}/{folder}"));
    }

    [Fact]
    public void No_other_request_can_make_a_record_or_use_an_upload_id_for_an_object()
    {
        var upload = Begin("f");
        var (record, staged) = ($"{B}/{UploadNames.RecordOf(upload.Upload)}", $"{ObjectNames.Unpublished}1");
        Eos.Put($"{B}/{staged}", Owner);
        var publish = new KeyChange(KeyAction.Publish, default) { Source = staged };

        Assert.Equal(Errno.NotPermitted, Eos.Refusal(h => new OpenWrite(h, record, 1, true, null), Owner));
        Assert.Equal(Errno.NotPermitted, Eos.Refusal(h => new Rename(h, $"{B}/{staged}", record, true), Owner));
        Assert.Equal(Errno.Invalid, Eos.Refusal(h => new ChangeKey(h, upload, publish), Owner));
        Assert.Equal(Errno.Invalid, Eos.Refusal(h => new FindKey(h, upload, "") { Opens = true }, Owner));
    }

    private static Errno ErrnoOf(IFinal answer) => Assert.IsType<Refused>(answer).Why;

    /// <summary>Opens a part whose attributes are known in advance.</summary>
    private static OpenWrite OpenPart(Head head, KeyAddress upload, int number) =>
        new(head, $"{B}/{UploadNames.PartOf(upload.Upload, number)}", 3, false, null)
        {
            Metadata = new() { OfNewKey = NoOptions.Add(ObjectAttributes.ETag, "00") },
        };

    private void Set(string key, string value)
    {
        Eos.Must(h => new ChangeAttributes(h, B, NoOptions.Add(key, value), "", false));
        Eos.ClearPathCache();
    }

    private NewUpload NextUpload() => new($"{++_ids:x36}", NoOptions);

    private KeyAddress Begin(string key, uint uid = Owner)
    {
        var (at, upload) = (_bucket.At(key), NextUpload());
        Assert.True(
            Assert.IsType<KeyFound>(Eos.Do(h => new PrepareKey(h, at) { Begins = upload }, uid)).HasBegunUpload
        );
        return at with { Upload = upload.Id };
    }

    private UploadFound Find(KeyAddress upload, uint uid = Owner, int first = 1) =>
        Assert.IsType<UploadFound>(Eos.Do(h => new FindUpload(h, upload, first, 1), uid));

    private PartRow PutPart(KeyAddress upload, int number, ulong size = 3, uint uid = Owner)
    {
        var change = new KeyChange(KeyAction.Publish, default)
        {
            Source = UploadNames.StagedPartOf(upload.Upload, Guid.NewGuid()),
            Attributes = NoOptions.Add(ObjectAttributes.ETag, "00").Add(ObjectAttributes.Checksum, "of the part"),
        };
        Eos.Put($"{Find(upload, uid).Folder}/{change.Source}", uid, size);
        Assert.IsType<KeyFound>(Eos.Do(h => new ChangeKey(h, upload with { Part = number }, change), uid));
        return Find(upload, uid, number).Parts[0];
    }

    private KeyChange CompletionOf(KeyAddress upload, PartRow part) =>
        new(KeyAction.Publish, _bucket.Versioning)
        {
            Source = UploadNames.PartOf(upload.Upload, part.Number),
            SourceOpen = part.File.Open,
            Ends = upload.Upload,
            Attributes = NoOptions.Add(ObjectAttributes.ETag, "00-1"),
        };

    private IFinal Complete(KeyAddress upload, PartRow part, uint uid = Owner) =>
        _bucket.Change(upload.Key, CompletionOf(upload, part), uid);

    private List<string> ListUploads(string prefix = "")
    {
        var (at, rows) = (_bucket.At(""), new List<UploadRow>());
        for (var more = true; more; )
        {
            var page = Assert.IsType<UploadListing>(
                Eos.Do(h => new ListUploads(h, at, rows.LastOrDefault()?.Id ?? "") { Prefix = prefix }, Owner)
            );
            rows.AddRange(page.Rows);
            more = page.More;
        }

        return rows.ConvertAll(row => row.Key);
    }

    private void Track(string folder, Instant oldest)
    {
        var directory = Assert.IsType<DirectoryInformation>(Eos.Do(h => new Inform(h, folder))).Directory.Id;
        foreach (var name in Eos.Ls(folder))
        {
            var item = new SourceItem(default, directory, null) { Name = name };
            var job = new LeftOverJob(item, oldest, new JobStart(Eos.Head(), Eos.Facts, JobOptions.OfCommand));
            Assert.Null(JobResult.Of(Eos.Do(job.RunAsync)).Failure);
        }
    }
}
