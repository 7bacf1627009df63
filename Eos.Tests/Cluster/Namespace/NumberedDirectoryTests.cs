using System.Collections.Immutable;
using Akka.Actor;
using Eos.Api;
using Eos.Fst;
using Eos.Journal;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Namespace.DirectoryProtocol;
using PageRow = Eos.Kv.SystemProtocol.PageRow;

namespace Eos.Tests.Cluster;

/// <summary>
/// Tests the cost of querying a large directory by file id, as each filesystem does at startup. Name order differs from
/// id order: f10 comes before f9.
/// </summary>
public sealed class NumberedDirectoryTests : ActorTest
{
    private const int Files = 10_000;
    private const int Batch = 500;
    private static readonly FsId Fs = new(1);

    private readonly Collector _answers;
    private readonly GatedPages _pages;
    private readonly int _pageCount;
    private readonly IActorRef _directory;
    private ulong _number;

    public NumberedDirectoryTests()
        : base(FusedDisk.Config)
    {
        var disk = new FusedDisk(new Random(1));
        disk.In(Sys);
        var entries = EntryPages.Empty;
        for (var i = 1; i <= Files; i++)
            entries = entries.Set(new FileEntry($"f{i}", FileOf((ulong)i)));
        var key = 0ul;
        foreach (var page in entries.Pages)
        {
            disk.Pages.Add(++key, PageStore.Encode(page).ToArray());
            page.IsStored(key);
        }
        _pageCount = entries.Pages.Count;
        disk.Manifests.Add(1, DirectoryModel.Begun().State with { Entries = entries });
        disk.Highest = 1;

        _answers = new Collector(Sys);
        _pages = new GatedPages(new FusedPages(Sys));
        var parts = new DirectoryParts(
            () => ActorRefs.Nobody,
            ActorRefs.Nobody,
            DirectoryModel.Settings,
            SystemClock.Instance,
            () => true
        )
        {
            Pages = _pages,
            MostClean = 0,
        };
        _directory = Sys.ActorOf(DirectoryActor.Props(DirectoryModel.Id.ToString(), parts));
    }

    [Fact]
    public async Task Ownership_queries_for_all_files_read_each_page_once()
    {
        _pages.Open();
        var questions = Enumerable.Range(1, Files).Select(i => (ulong)i).Chunk(Batch).ToList();
        foreach (var question in questions)
            Ask(question);
        foreach (var _ in questions)
            Assert.All((await _answers.Next<FstProtocol.Owned>()).Verdicts, v =>
                Assert.Equal(FstProtocol.Ownership.Keep, v)
            );

        Assert.InRange(_pages.Read, _pageCount, _pageCount + 10);
    }

    [Fact]
    public async Task Listing_removal_and_rename_proceed_while_pages_are_read_for_an_ownership_query()
    {
        Ask([.. Enumerable.Range(1, Batch).Select(i => (ulong)i)]);

        _directory.Tell(new ReadPage(DirectoryModel.Id, Call().Op, "", 10), _answers.Ref);
        Assert.Equal("f1", (await _answers.Next<Page>()).Entries[0].Name);
        _directory.Tell(new RemoveFile(DirectoryModel.Id, Call(), "f7"), _answers.Ref);
        await _answers.Next<Done>();
        _directory.Tell(new DirectoryProtocol.Rename(DirectoryModel.Id, Call(), "f8", "renamed", false), _answers.Ref);
        await _answers.Next<Done>();

        _pages.Open();
        var verdicts = (await _answers.Next<FstProtocol.Owned>()).Verdicts;
        Assert.Equal(FstProtocol.Ownership.Drop, verdicts[6]);
        Assert.Equal(Batch - 1, verdicts.Count(v => v == FstProtocol.Ownership.Keep));
    }

    [Fact]
    public async Task A_recount_is_correct_while_entries_are_added_and_removed()
    {
        _directory.Tell(new QuotaProtocol.RecountTotals(DirectoryModel.Id, Call()), _answers.Ref);
        for (var i = 1; i <= 3; i++)
        {
            _directory.Tell(new RemoveFile(DirectoryModel.Id, Call(), $"f{i}"), _answers.Ref);
            await _answers.Next<Done>();
        }
        _directory.Tell(new MakeChild(DirectoryModel.Id, Call(), "d", new DirectoryId(8), null), _answers.Ref);
        await _answers.Next<ChildMade>();

        _pages.Open();
        await _answers.Next<Done>();
        _directory.Tell(new Lookup(DirectoryModel.Id, Call().Op, "", null), _answers.Ref);
        Assert.Equal(new DirectoryCounts(Files - 3, 1, Files - 3), (await _answers.Next<Found>()).Counts);
    }

    [Fact]
    public async Task A_failed_page_read_answers_waiting_requests_with_Unknown()
    {
        _pages.Open(new TimeoutException("the store is slow"));
        _directory.Tell(new AskRemoved(DirectoryModel.Id, Call(), new DirectoryId(5), default), _answers.Ref);
        Assert.True((await _answers.Next<RemovalDecided>()).Removed); // no page has a subdirectory, so none is read

        var replica = new FstProtocol.AttachReplica(
            DirectoryModel.Id,
            Call().Op,
            new FstProtocol.Held(new FileId(5_000), default),
            Fs,
            0,
            Checksum.None,
            "gone",
            null
        );
        _directory.Tell(replica, _answers.Ref);
        await _answers.Next<FstProtocol.CommitUnknown>();
        _directory.Tell(new Lookup(DirectoryModel.Id, Call().Op, "f1", null), _answers.Ref);
        Assert.NotNull((await _answers.Next<Found>()).Entry);
    }

    private static FileRecord FileOf(ulong number) =>
        new(
            new FileId(number),
            default,
            default,
            0x1a4,
            Times.At(Instant.Epoch),
            new Content(1, Checksum.None, default, [Fs]),
            ImmutableSortedDictionary<string, string>.Empty
        );

    private void Ask(ulong[] files) =>
        _directory.Tell(
            new FstProtocol.WhoOwns(
                DirectoryModel.Id,
                Call().Op,
                Fs,
                [.. files.Select(f => new FstProtocol.Held(new FileId(f), default))]
            ),
            _answers.Ref
        );

    private Call Call() => new(new OpId(DirectoryModel.Client, 1_000 + ++_number), 0, Eos.Identity.Caller.Root);

    /// <summary>A page store that blocks reads of more than four pages until the gate is opened.</summary>
    private sealed class GatedPages(IPageStore pages) : IPageStore
    {
        private readonly TaskCompletionSource _gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _read;

        public int Read => Volatile.Read(ref _read);

        public void Open(Exception? failure = null)
        {
            if (failure is null)
                _gate.SetResult();
            else
                _gate.SetException(failure);
        }

        public async Task<ImmutableArray<PageRow>> ReadAsync(string persistenceId, ImmutableArray<ulong> keys)
        {
            Interlocked.Add(ref _read, keys.Length);
            if (keys.Length > 4)
                await _gate.Task;
            return await pages.ReadAsync(persistenceId, keys);
        }

        public Task PutAsync(string persistenceId, ImmutableArray<PageRow> rows) => pages.PutAsync(persistenceId, rows);

        public Task DropAsync(string persistenceId, ImmutableArray<ulong> keys) => pages.DropAsync(persistenceId, keys);

        public Task<ImmutableArray<ulong>> ListAsync(string persistenceId) => pages.ListAsync(persistenceId);
    }
}
