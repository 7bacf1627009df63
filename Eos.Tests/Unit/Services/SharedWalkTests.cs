using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Services;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Services;

public sealed class SharedWalkTests
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly NamespaceInMemory _eos = new();
    private readonly ServicesInMemory _master;
    private int _files;

    public SharedWalkTests() => _master = new(_eos);

    [Theory]
    [InlineData(60)]
    [InlineData(600)]
    public void Walks_that_begin_together_read_each_directory_once_and_several_at_a_time(int directories)
    {
        Fill(directories, filesInEach: 1);
        Counter[] services = [new("a", Day), new("b", Day), new("c", Day)];

        Array.ForEach(services, service => _master.Start(service));
        _master.RunSteps();

        Assert.All(services, AssertSawEachFileOnce);
        Assert.Distinct(Peeks());
        Assert.True(_eos.MaxOpen >= 16, $"{_eos.MaxOpen} at a time");
    }

    [Fact]
    public void A_walk_that_begins_late_catches_up_and_then_shares_the_rest()
    {
        Fill(directories: 600, filesInEach: 1);
        var (early, late) = (new Counter("early", Day), new Counter("late", Day));
        _master.Start(early).RunSteps(2);
        var ahead = Peeks().Count;

        _master.Start(late).RunSteps();

        Assert.InRange(ahead, 1, 300);
        Assert.All([early, late], AssertSawEachFileOnce);
        Assert.Equal(ahead, Peeks().Count - Peeks().Distinct().Count());
    }

    [Fact]
    public void A_page_ends_at_the_position_of_the_next_walk_inside_a_directory()
    {
        Fill(directories: 2, filesInEach: 5);
        var all = ServicesInMemory.ReadAll(_eos, new FileSource.Walk());
        var until = new WalkPosition(all[2].Directory, all[2].Entry!.Name);

        var (first, second) = (Read(WalkPosition.Start, until), Read(until, null));

        Assert.Equal(until, WalkPosition.Parse(first.Next!));
        Assert.Equal(all[..3].Select(item => item.File), first.Items[WalkTarget.Files].Select(item => item.File));
        Assert.Equal(all[3..].Select(item => item.File), second.Items[WalkTarget.Files].Select(item => item.File));
    }

    [Fact]
    public void A_large_directory_is_read_in_several_pages()
    {
        Fill(directories: 1, filesInEach: 1100);

        Assert.NotEqual("", WalkPosition.Parse(Read(WalkPosition.Start, null).Next!).Name);
        Assert.Equal(1100, ServicesInMemory.ReadAll(_eos, new FileSource.Walk()).Select(item => item.File).Count());
    }

    [Theory]
    [InlineData(30, 2)]
    [InlineData(40, 1)]
    public void A_walk_begins_early_with_another_only_if_it_is_almost_due(int hours, int passes)
    {
        Fill(directories: 1, filesInEach: 1);
        var rare = new Counter("rare", TimeSpan.FromHours(hours));
        _master.Start(rare).Start(new Counter("daily", Day)).RunSteps();

        _eos.Now += Day;
        _master.RunSteps();

        Assert.Equal(passes, rare.Seen.Count);
    }

    private void Fill(int directories, int filesInEach)
    {
        for (var directory = 0; directory < directories; directory++)
        {
            _eos.Must(head => new MakeDirectory(head, $"/eos/dev/d{directory}", false, null));
            for (var file = 0; file < filesInEach; file++)
                _eos.Put($"/eos/dev/d{directory}/f{file}");
        }

        _files = directories * filesInEach;
        _eos.SentMessages.Clear();
    }

    private WalkPage Read(WalkPosition after, WalkPosition? until)
    {
        var reader = new WalkReader(
            new HashSet<WalkTarget> { WalkTarget.Files },
            after,
            until,
            _eos.Head(),
            _eos.Facts
        );
        return Assert.IsType<WalkPage>(_eos.Do(reader.RunAsync));
    }

    private List<(DirectoryId, string)> Peeks() =>
        [.. _eos.SentMessages.OfType<DirectoryProtocol.Peek>().Select(peek => (peek.Directory, peek.After))];

    private void AssertSawEachFileOnce(Counter service) =>
        Assert.Equal((_files, _files), (service.Seen.Count, service.Seen.Distinct().Count()));

    private sealed class Counter(string name, TimeSpan interval) : IService
    {
        public List<FileId> Seen { get; } = [];

        public string Name => name;

        public bool IsOn(ServiceContext facts) => true;

        public int MaxConcurrency(ServiceContext facts) => 1;

        public IEnumerable<Source> Sources(ServiceContext facts) => [new("all", new FileSource.Walk(), interval, Note)];

        private Job? Note(SourceItem item, ServiceContext facts, Tally tally)
        {
            Seen.Add(item.File);
            return null;
        }
    }
}
