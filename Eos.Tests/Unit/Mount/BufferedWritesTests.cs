using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Api.HoldProtocol;
using static Eos.Gateway.GatewayProtocol;
using Needs = Eos.Api.MountProtocol.Rights;

namespace Eos.Tests.Unit.Mount;

/// <summary>Tests that <c>stat</c> and listings include the writes that a mount has buffered.</summary>
public sealed class BufferedWritesTests
{
    private const string D = BucketInMemory.Path;
    private const ulong MountId = 0xa,
        Stored = 3,
        Written = 9;

    private readonly BucketInMemory _bucket = new();
    private readonly string[] _names = ["f", "g", "h"];
    private readonly Dictionary<string, FileHeld> _held = [];

    public BufferedWritesTests()
    {
        foreach (var name in _names)
            Instance.Put($"{D}/{name}", BucketInMemory.Owner, Stored);
    }

    public static TheoryData<string> Requests => ["stat", "ls", "ls FILE", "find", "find FILE", "S3"];

    public static TheoryData<string> Listings => ["ls", "find", "S3"];

    private NamespaceInMemory Instance => _bucket.Eos;

    [Theory]
    [MemberData(nameof(Requests))]
    public void A_request_reports_the_size_after_the_mount_has_committed(string request)
    {
        Delegate("f");
        Instance.Delaying = CommitRecalled;

        Assert.Equal(Written, SizesBy(request)[0]);
    }

    [Theory]
    [MemberData(nameof(Requests))]
    public void A_hard_link_reports_the_buffered_writes_of_its_target(string request)
    {
        Instance.Must(h => new MakeDirectory(h, "/eos/dev/other", false, 0x1ff));
        Instance.Must(h => new Rename(h, $"{D}/f", "/eos/dev/other/f", false));
        Instance.Must(h => new MountProtocol.MakeHardLink(h, "/eos/dev/other/f", $"{D}/f"));
        Delegate("f");
        Instance.Delaying = CommitRecalled;

        Assert.Equal(Written, SizesBy(request)[0]);
    }

    [Theory]
    [MemberData(nameof(Listings))]
    public void A_listing_waits_once_for_all_files_of_a_page(string request)
    {
        Array.ForEach(_names, Delegate);
        var waits = 0;
        Instance.Delaying = () =>
        {
            waits++;
            CommitRecalled();
        };

        Assert.Equal([Written, Written, Written], SizesBy(request));
        Assert.Equal(1, waits);
    }

    [Theory]
    [MemberData(nameof(Requests))]
    public void A_request_waits_briefly_for_a_sleeping_mount_which_keeps_its_writes(string request)
    {
        Array.ForEach(_names, Delegate);
        var start = Instance.Now;

        Assert.All(SizesBy(request), size => Assert.Equal(Stored, size));
        Assert.Equal(BufferedWrites.ResponseTimeout, Instance.Now - start);

        var morning = Instance.Now += TimeSpan.FromHours(12);
        Instance.AddFilesystem(1);
        Assert.Equal(Stored, SizesBy(request)[0]);
        Assert.Equal(morning, Instance.Now);
        Assert.IsType<FstProtocol.Committed>(Instance.Commit(BeginCommit("f"), Written));
    }

    [Fact]
    public void A_listing_waits_for_a_long_commit()
    {
        Delegate("f");
        var commit = BeginCommit("f");
        var end = Instance.Now + (3 * BufferedWrites.ResponseTimeout);
        Instance.Delaying = () =>
        {
            if (Instance.Now >= end)
                Instance.Commit(commit, Written);
        };

        Assert.Equal(Written, SizesBy("ls")[0]);
    }

    [Fact]
    public void The_listings_of_mounts_and_of_the_lifecycle_service_recall_nothing()
    {
        Delegate("f");
        _bucket.Configure(
            ObjectAttributes.Lifecycle,
            "<LifecycleConfiguration><Rule><Status>Enabled</Status><Expiration><Days>9</Days></Expiration></Rule></LifecycleConfiguration>"
        );

        Assert.IsType<Listing>(Instance.Do(h => new List(h, D, "", true)));
        Assert.Null(_bucket.Expire());

        Assert.Contains(Instance.SentMessages, message => message is KeyCommands.ReadKeys);
        Assert.False(IsRecalled("f"));
    }

    [Fact]
    public void A_listing_without_delegated_files_sends_no_further_messages()
    {
        Instance.Ls(D);
        Instance.SentMessages.Clear();
        Instance.Ls(D);
        var plain = Instance.SentMessages.Count;

        SizesBy("ls");

        Assert.Equal(2 * plain, Instance.SentMessages.Count);
    }

    private List<ulong> SizesBy(string request)
    {
        var path = request.EndsWith("FILE", StringComparison.Ordinal) ? $"{D}/f" : D;
        switch (request.Split(' ')[0])
        {
            case "stat":
                return [Assert.IsType<Status>(Instance.Do(h => new Stat(h, $"{D}/f"))).Entry.Size];
            case "ls":
                var listing = Instance.Do(h => new List(h, path, "", true) { FlushesMounts = true });
                return [.. Assert.IsType<Listing>(listing).Entries.Select(entry => entry.Size)];
            case "find":
                Instance.Parts.Clear();
                Instance.Do(h => new Find(h, path, "", new FindQuery { Detail = FindDetail.Records }));
                var files = Instance.Parts.SelectMany(part => part.Rows).Select(row => row.File).OfType<FileRecord>();
                return [.. files.Select(file => file.Content.Size)];
            default:
                return [.. _bucket.List().Select(row => row.File!.Content.Size)];
        }
    }

    private void Delegate(string name)
    {
        var id = Assert.IsType<Status>(Instance.Do(h => new Stat(h, $"{D}/{name}"))).Entry.Id;
        var request = new HoldFile(HeadOfMount(), $"{D}/{name}", id, HoldKind.Delegate, Needs.Write, false);
        _held[name] = Assert.IsType<FileHeld>(Instance.Do(request));
        Assert.True(_held[name].IsDelegated);
    }

    private bool IsRecalled(string name)
    {
        var id = new FileId(_held[name].Entry.Id);
        return Instance.State(Instance.FindOwner(id)!.Value).Entries.FileOf(id)!.File.Opened?.IsRecalled == true;
    }

    private void CommitRecalled()
    {
        foreach (var name in _held.Keys.Where(IsRecalled))
            Assert.IsType<FstProtocol.Committed>(Instance.Commit(BeginCommit(name), Written));
    }

    private Redirect BeginCommit(string name)
    {
        var head = HeadOfMount() with { Open = new(_held[name].Ticket, new(_held[name].Entry.Id)) };
        return Assert.IsType<Redirect>(Instance.Do(new OpenUpdate(head, $"{D}/{name}")));
    }

    private Head HeadOfMount()
    {
        var head = Instance.Head();
        return head with { Op = head.Op with { Client = MountIds.Mark(head.Op.Client, MountId) } };
    }
}
