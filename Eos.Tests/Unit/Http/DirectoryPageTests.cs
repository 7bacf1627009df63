using System.Text.Json.Nodes;
using Eos.Host.Http;
using Eos.Kernel;
using Eos.Tests.Unit.Growth;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Http;

/// <summary>Tests the console's sorted listings on a namespace in memory.</summary>
public sealed class DirectoryPageTests
{
    private const string Top = $"{Homes}/ann";

    private readonly GrowthSite _site = new(0);

    [Theory]
    [InlineData("run2 run10 run100")]
    [InlineData("a.txt a1.txt a02.txt a3.txt ab.txt")]
    [InlineData("v1.2.9 v1.2.10 v1.10.0")]
    [InlineData("9 99999999999999999999999 100000000000000000000000")]
    [InlineData("apple Ärger Birne E\u0301cole edge Łódź Zebra")]
    [InlineData("01 1 A a")]
    public void Names_are_in_natural_order(string names)
    {
        var expected = names.Split(' ');

        var sorted = expected
            .AsEnumerable()
            .Reverse()
            .OrderBy(name => new SortPosition(false, 0, name), new DirectoryOrder("name", IsDescending: false));

        Assert.Equal(expected, sorted);
    }

    [Theory]
    [InlineData("name", "asc")]
    [InlineData("name", "desc")]
    [InlineData("size", "asc")]
    [InlineData("size", "desc")]
    [InlineData("modified", "desc")]
    public async Task The_pages_have_every_entry_once_in_the_order_of_the_whole_directory(string sort, string order)
    {
        var random = new Random(7);
        var files = new List<(int Number, long Value)>();
        foreach (var number in Enumerable.Range(0, 450).OrderBy(_ => random.Next()))
        {
            var size = random.Next(1, 20);
            _site.Eos.Now += TimeSpan.FromMilliseconds(10);
            _site.Eos.Put($"{Top}/run{number}", Ann, (ulong)size);
            var values = new Dictionary<string, long> { ["size"] = size, ["modified"] = files.Count };
            files.Add((number, values.GetValueOrDefault(sort)));
        }
        _site.Lab.Mkdir(Ann, $"{Top}/zoo");
        _site.Lab.Chmod($"{Top}/zoo", "711");

        var records = new List<JsonNode>();
        for (var after = ""; after is not null; )
        {
            var page = await ListAsync($"sort={sort}", $"order={order}", $"after={after}");
            Assert.Equal(451, (int)page["total"]!);
            records.AddRange(page["records"]!.AsArray()!);
            after = (string?)page["next"];
        }

        var ascending = files.OrderBy(one => one.Value).ThenBy(one => one.Number).Select(one => $"run{one.Number}");
        string[] expected = ["zoo", .. order == "asc" ? ascending : ascending.Reverse()];
        Assert.Equal(expected, records.Select(record => (string)record["name"]!));
        Assert.Equal(Modes.Parse("711"), (uint)records[0]["mode"]! & Modes.Parse("777"));
    }

    [Fact]
    public async Task A_cursor_outlives_its_entry_and_the_marks_are_those_of_the_same_page()
    {
        foreach (var number in Enumerable.Range(1, 300))
            _site.Lab.Put(Ann, $"{Top}/{number}");
        var after = $"after={(await ListAsync("sort=name"))["next"]}";
        _site.Lab.Remove(Ann, $"{Top}/200");

        var names = NamesOf(await ListAsync("sort=name", after));
        var marks = NamesOf(await _site.GetAsync(Ann, "files/access", $"path={Top}", "sort=name", after));

        Assert.Equal(Enumerable.Range(201, 100).Select(number => $"{number}"), names);
        Assert.Equal(names.Prepend(""), marks);
        Assert.Equal(["299", "300"], NamesOf(await ListAsync("sort=name", "from=299")));
    }

    [Theory]
    [InlineData("RUN12", "run1200")]
    [InlineData("e\u0301c", "École")]
    [InlineData("run3", "zoo")]
    public async Task A_page_starts_at_the_first_name_that_begins_with_a_text(string text, string first)
    {
        _site.Lab.Mkdir(Ann, $"{Top}/zoo");
        foreach (var name in (string[])["École", "run13", "run1200", "run1201"])
            _site.Lab.Put(Ann, $"{Top}/{name}");

        Assert.Equal(first, NamesOf(await ListAsync("sort=name", $"from={text}"))[0]);
    }

    [Fact]
    public async Task A_directory_above_the_limit_is_listed_in_the_stored_order()
    {
        foreach (var number in Enumerable.Range(1, DirectoryPage.MaxSorted))
            Add(number);
        Assert.Equal("50000", NamesOf(await ListAsync("sort=name", "order=desc"))[0]);

        Add(0);
        var page = await ListAsync("sort=name", "order=desc");

        Assert.Null(page["total"]);
        Assert.Equal(["0", "1", "10"], NamesOf(page)[..3]);
        Assert.Equal(200, NamesOf(await ListAsync("sort=name", $"after={page["next"]}")).Count);
        Assert.Equal(["9998", "9999"], NamesOf(await ListAsync("sort=name", "from=9998")));

        void Add(int number) => _site.Eos.Must(head => new MakeLink(head, $"{Top}/{number}", "target", false), Ann);
    }

    [Theory]
    [InlineData(Ann, "sort=color", Errno.Invalid)]
    [InlineData(Ann, "after=f/many/name", Errno.Invalid)]
    [InlineData(Cem, "after=", Errno.AccessDenied)]
    public async Task A_wrong_request_is_rejected(uint uid, string parameter, Errno why)
    {
        var error = await Assert.ThrowsAsync<EosException>(() =>
            _site.GetAsync(uid, "files", $"path={Top}", "order=asc", parameter)
        );

        Assert.Equal(why, error.Why);
    }

    private static List<string> NamesOf(JsonNode page) =>
        [.. page["records"]!.AsArray().Select(record => (string)record!["name"]!)];

    private Task<JsonNode> ListAsync(params string[] parameters) =>
        _site.GetAsync(Ann, "files", [$"path={Top}", .. parameters]);
}
