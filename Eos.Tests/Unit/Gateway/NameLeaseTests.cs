using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

/// <summary>
/// Tests that a request acts on what its path named at some moment, although another gateway moves and removes
/// directories. This gateway has <see cref="Out"/> in its cache.
/// </summary>
public sealed class NameLeaseTests
{
    private const string Top = BucketInMemory.Path,
        Out = $"{Top}/out",
        Old = $"{Top}/old";

    private readonly BucketInMemory _bucket = new();

    public NameLeaseTests()
    {
        Eos.Must(h => new MakeDirectory(h, $"{Top}/aside", false, null));
        Eos.Must(h => new MakeDirectory(h, Out, false, null));
        Assert.Empty(Eos.Ls(Out));
    }

    public static TheoryData<string> Departures => ["rename", "move", "rmdir", "rm -r", "rm -r into the bin"];

    private NamespaceInMemory Eos => _bucket.Eos;

    [Theory]
    [MemberData(nameof(Departures))]
    public void A_directory_keeps_its_name_until_a_gateway_that_is_cut_off_has_been_outwaited(string departure)
    {
        var request = Prepare(departure);
        Eos.Gateways.CutOff.Add(Eos.Gateway);

        Assert.IsType<Unknown>(Elsewhere(request));
        Eos.Now += GatewaysInMemory.LeaseTerm;
        Assert.IsNotType<Unknown>(Elsewhere(request));

        AssertThatUploadsReachANewDirectory();
    }

    [Theory]
    [MemberData(nameof(Departures))]
    public void A_name_is_recalled_wherever_the_other_gateway_stalls_and_whoever_repeats_its_request(string departure)
    {
        for (var (messages, isDone) = (0, false); !isDone; messages++)
        {
            var test = new NameLeaseTests();
            var request = test.Prepare(departure);
            test.Eos.AtAnotherGateway(() => isDone = test.Eos.DoUntil(request, messages) is not null);
            if (test.ParentEntry() is not null)
                test.Elsewhere(request);

            test.AssertThatUploadsReachANewDirectory();
        }
    }

    [Fact]
    public void A_directory_that_has_failed_over_outwaits_the_leases_that_it_has_forgotten()
    {
        var request = Prepare("rename");
        Eos.Gateways.CutOff.Add(Eos.Gateway);
        Eos.CrashDirectories();

        Assert.IsType<Unknown>(Elsewhere(request));
        Eos.Gateways.CutOff.Clear();
        Assert.IsType<Done>(Elsewhere(request));

        AssertThatUploadsReachANewDirectory();
    }

    [Fact]
    public void A_gateway_that_has_missed_a_recall_cannot_renew_the_name_with_another_one()
    {
        var request = Prepare("rename");
        Eos.Gateways.CutOff.Add(Eos.Gateway);
        using var steps = Eos.Walk(request).GetEnumerator();
        Eos.AtAnotherGateway(() => Assert.Null(Advance(steps)));

        Eos.Now += GatewaysInMemory.LeaseTerm * 0.9;
        Assert.Empty(Eos.Ls($"{Top}/aside"));
        Eos.Now += GatewaysInMemory.LeaseTerm * 0.1;
        Assert.IsType<Done>(Advance(steps));

        AssertThatUploadsReachANewDirectory();
    }

    [Fact]
    public void Other_names_of_a_directory_stay_usable_while_one_is_recalled()
    {
        Eos.Gateways.CutOff.Add(Eos.Gateway);
        Assert.IsType<Unknown>(Elsewhere(Prepare("rename")));

        Eos.AtAnotherGateway(() =>
        {
            Eos.Put($"{Top}/f");
            Eos.Put($"{Top}/aside/f");
            Eos.Must(h => new Rename(h, $"{Top}/f", $"{Top}/g", false));
        });
        Assert.Equal(["f"], Eos.Ls($"{Top}/aside"));
    }

    [Fact]
    public void A_restore_from_the_bin_recalls_the_name_of_the_directory_that_it_sets_aside()
    {
        Eos.Put($"{Out}/first");
        var key = new RecycleKey(ParentEntry()!.Id.Value, IsTree: true);
        Elsewhere(Prepare("rm -r into the bin"));
        Eos.Must(h => new MakeDirectory(h, Out, false, null));
        Eos.Put($"{Out}/second");

        var restore = new Administer(Eos.Head(), "recycle", "restore", [$"{key}"], NoOptions.Add("force", ""));
        Assert.IsType<Report>(Elsewhere(restore));

        Assert.Equal(["first"], Eos.Ls(Out));
    }

    [Fact]
    public void Mkdir_with_parents_creates_a_directory_that_another_gateway_has_removed()
    {
        Elsewhere(Prepare("rmdir"));

        Eos.Must(h => new MakeDirectory(h, Out, Parents: true, null));

        Assert.NotNull(ParentEntry());
    }

    [Fact]
    public void A_key_in_a_folder_that_was_pruned_and_created_again_below_a_moved_one_is_found_and_deleted()
    {
        const string Key = "run/sub/result";
        Eos.AtAnotherGateway(() =>
        {
            _bucket.Put("new/stays");
            _bucket.Put("new/sub/result");
            Eos.Must(h => new Rename(h, $"{Top}/new", $"{Top}/run", false));
        });
        Assert.NotNull(_bucket.Find(Key));
        Eos.AtAnotherGateway(() =>
        {
            _bucket.Remove(Key);
            _bucket.Put(Key, size: 2);
        });

        Assert.Equal(2ul, _bucket.Find(Key)?.Content.Size);
        _bucket.Remove(Key);
        Eos.AtAnotherGateway(() => Assert.Null(_bucket.Find(Key)));
    }

    [Fact]
    public void A_new_key_is_found_while_a_batch_has_not_yet_told_its_pruned_folder()
    {
        _bucket.Put("job/old");
        Assert.Null(_bucket.Find("job/new"));
        var pruned = ParentEntry("job")!.Id;
        Eos.AtAnotherGateway(() =>
        {
            var batch = new KeyProtocol.RemoveKeys(Eos.HeadOfAnother(), _bucket.At(""), ["job/old"]);
            Eos.Refuses = message => message is DirectoryProtocol.ResolveSeal;
            Eos.Do(batch);
            _bucket.Put("job/new");
        });
        Assert.Equal(Life.Sealed, Eos.State(pruned).Life);

        Assert.NotNull(_bucket.Find("job/new"));
        Assert.Equal(["job/new"], _bucket.List("job/").Select(row => row.Key));
    }

    /// <summary>The moved directory gets a file that the request's path has never named.</summary>
    [Theory]
    [InlineData("rm")]
    [InlineData("rename")]
    [InlineData("move")]
    [InlineData("stat")]
    public void A_request_that_is_delayed_at_any_step_does_not_follow_a_moved_directory(string command)
    {
        for (var (delay, isDone) = (1, false); !isDone; delay++)
        {
            var eos = new NameLeaseTests().Eos;
            eos.Put($"{Out}/f", size: 1);
            IRequest request = command switch
            {
                "rm" => new RemoveFile(eos.HeadOfAnother(), $"{Out}/f"),
                "rename" => new Rename(eos.HeadOfAnother(), $"{Out}/f", $"{Out}/g", false),
                "move" => new Rename(eos.HeadOfAnother(), $"{Out}/f", $"{Top}/aside/g", false),
                _ => new Stat(eos.HeadOfAnother(), $"{Out}/f"),
            };
            using var steps = eos.Walk(request).GetEnumerator();
            for (var step = 0; step < delay && !isDone; step++)
                isDone = steps.MoveNext() && steps.Current is not null;

            eos.AtAnotherGateway(() =>
            {
                eos.Must(h => new Rename(h, Out, Old, false));
                eos.Put($"{Old}/f", size: 2);
            });

            Assert.False(Advance(steps) is null or Status { Entry.Size: 2 });
            Assert.Equal(2ul, Assert.IsType<Status>(eos.Do(h => new Stat(h, $"{Old}/f"))).Entry.Size);
        }
    }

    [Fact]
    public void A_path_whose_directory_is_replaced_before_each_attempt_is_not_reported_as_missing()
    {
        Eos.Put($"{Out}/f");
        Eos.BeforeMessage = message =>
        {
            if (message is not DirectoryProtocol.Lookup { Name: "f" })
                return;
            var replace = Eos.BeforeMessage;
            Eos.BeforeMessage = _ => { };
            Eos.AtAnotherGateway(() =>
            {
                Assert.IsType<TreeDone>(Eos.Do(new RemoveTree(Eos.HeadOfAnother(), Out)));
                Eos.Must(h => new MakeDirectory(h, Out, false, null));
                Eos.Put($"{Out}/f");
            });
            Eos.BeforeMessage = replace;
        };

        Assert.IsType<Unknown>(Eos.Do(new Stat(Eos.HeadOfAnother(), $"{Out}/f")));
    }

    [Fact]
    public void A_file_is_not_missing_by_its_id_because_its_directory_moves()
    {
        Eos.Put($"{Out}/f");
        var id = Assert.IsType<Status>(Eos.Do(h => new Stat(h, $"{Out}/f"))).Entry.Id;
        var request = new Stat(Eos.HeadOfAnother(), $"fid:{id}");
        using var steps = Eos.Walk(request).GetEnumerator();
        steps.MoveNext();

        Elsewhere(Prepare("rename"));

        Assert.IsType<Unknown>(Advance(steps));
        Assert.IsType<Status>(Eos.Do(request));
    }

    /// <summary>Runs a request to its response, or returns null if it keeps waiting.</summary>
    private static IFinal? Advance(IEnumerator<IFinal?> steps)
    {
        for (var step = 0; step < 100 && steps.Current is null; step++)
            steps.MoveNext();
        return steps.Current;
    }

    /// <summary>Returns a request that takes <see cref="Out"/> from its path.</summary>
    private IRequest Prepare(string departure)
    {
        if (departure == "rm -r into the bin")
        {
            var bin = NoOptions.Add(RecycleBin.Key, "/eos/dev/proc/recycle/");
            foreach (var path in (string[])[Top, Out])
                Eos.Must(h => new ChangeAttributes(h, path, bin, "", false));
            Eos.Ls(Out);
        }

        var head = Eos.HeadOfAnother();
        return departure switch
        {
            "rename" => new Rename(head, Out, Old, false),
            "move" => new Rename(head, Out, $"{Top}/aside/out", false),
            "rmdir" => new RemoveDirectory(head, Out),
            _ => new RemoveTree(head, Out),
        };
    }

    private IFinal Elsewhere(IRequest request)
    {
        IFinal response = null!;
        Eos.AtAnotherGateway(() => response = Eos.Do(request));
        return response;
    }

    private ChildEntry? ParentEntry(string name = "out") =>
        Eos.State(_bucket.At("").BucketId).Entries.Find(name) as ChildEntry;

    private void AssertThatUploadsReachANewDirectory()
    {
        Eos.AddFilesystem(1); // Its last report may be too old.
        Assert.IsType<Done>(Elsewhere(new MakeDirectory(Eos.Head(), Out, false, null)));
        Eos.AtAnotherGateway(() => Eos.Put($"{Out}/theirs"));

        Assert.Equal(["theirs"], Eos.Ls(Out));
        Eos.Put($"{Out}/ours");
        Eos.AtAnotherGateway(() => Assert.Equal(["ours", "theirs"], Eos.Ls(Out)));
    }
}
