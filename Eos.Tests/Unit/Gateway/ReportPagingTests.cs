using Eos.Cli;
using Eos.Client;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Gateway;

/// <summary>Tests reports of several parts, between clients and nodes of this release and the previous one.</summary>
public sealed class ReportPagingTests
{
    private const int Count = 200;

    private static readonly string Padding = new('x', 150);

    private readonly LabInMemory _lab = new();

    private NamespaceInMemory Eos => _lab.Eos;

    [Theory]
    [InlineData("recycle ls")]
    [InlineData("share ls")]
    [InlineData("quota ls")]
    public async Task A_released_client_and_a_change_of_node_give_the_same_report(string command)
    {
        Fill(command);
        var released = ReadAsReleasedClient(command);
        var requests = 0;

        var reports = new[] { await ReadAsync(command, () => { }), await ReadAsync(command, () =>
            {
                requests++;
                Eos.ChangeGateway();
            }) };

        Assert.True(requests > 1, "the report has only one part");
        Assert.InRange(released.Records.Length, Count, int.MaxValue);
        Assert.All(reports, report => Assert.Equal(TextOf(released), TextOf(report)));
    }

    [Fact]
    public void A_computed_report_is_held_for_its_user_until_its_last_part()
    {
        Fill("quota ls");
        var first = Ask(Root, "quota ls", null);
        Eos.SentMessages.Clear();

        var second = Ask(Root, "quota ls", first);

        Assert.Empty(Eos.SentMessages);
        Assert.NotEmpty(second.Records);
        Assert.Null(Eos.Facts.HeldReports.Find(first.Cursor, Ann));
        for (var part = second; part.Next != 0; )
            part = Ask(Root, "quota ls", part);
        Assert.Null(Eos.Facts.HeldReports.Find(first.Cursor, Root));
    }

    [Fact]
    public async Task A_long_listing_can_be_taken_in_batches()
    {
        Fill("recycle ls");
        var batches = new List<Report>();
        var client = new EosClient(new LinkInMemory(Eos), Eos.Head(Ann).Claim);
        var reader = new ReportReader(client, "recycle", "ls", [], []) { TakeBatch = batches.Add, BatchSize = 10 };

        batches.Add(await reader.ReadAsync(CancellationToken.None));

        Assert.InRange(batches.Count, 2, Count);
        Assert.Equal(ReadAsReleasedClient("recycle ls").Lines, batches.SelectMany(batch => batch.Lines));
    }

    [Fact]
    public void Json_is_written_batch_by_batch_as_one_document()
    {
        Pairs[] rows = [new Pairs().Add("name", "ä"), new Pairs().Add("name", "b")];
        using var output = new StringWriter();
        using var json = new EnvelopeWriter(output);
        Assert.Empty(output.ToString());

        json.Add(rows[..1]);
        Assert.Contains("ä", output.ToString());
        json.Add(rows[1..]);
        json.End(0);

        Assert.Equal(Pairs.Envelope(rows), output.ToString());
    }

    [Fact]
    public void A_client_with_a_cursor_lists_the_bin_beyond_the_limit_of_released_clients()
    {
        Fill("recycle ls");
        var first = Ask(Ann, "recycle ls", null);

        var later = Ask(Ann, "recycle ls", first with { Next = RecycleBin.MostListed });

        Assert.NotEmpty(later.Records);
    }

    [Fact]
    public void Held_reports_expire_and_give_way_to_newer_ones()
    {
        var held = new HeldReports(Eos);
        var large = new HeldReport(Ann, [], [.. Enumerable.Repeat("", HeldReports.MaxRows + 1)]);

        var older = held.Hold("", large with { Lines = [""] });
        var newer = held.Hold("chosen", large);

        Assert.NotEqual("chosen", newer);
        Assert.Null(held.Find(older, Ann));
        Assert.Same(large, held.Find(newer, Ann));
        Eos.Now += HeldReports.Lifetime;
        Assert.Null(held.Find(newer, Ann));
    }

    [Fact]
    public void A_restore_between_two_parts_of_the_bin_hides_no_other_entry()
    {
        Fill("recycle ls");
        var part = Ask(Ann, "recycle ls", null);
        var keys = part.Records.Select(item => item["restore-key"]).ToList();

        Assert.IsNotType<Refused>(_lab.Try(Ann, $"recycle restore {keys[^1]}"));
        while (part.Cursor.Length > 0)
        {
            part = Ask(Ann, "recycle ls", part);
            keys.AddRange(part.Records.Select(item => item["restore-key"]));
        }

        Assert.Equal((Count, Count), (keys.Count, keys.Distinct().Count()));
    }

    [Theory]
    [InlineData(Ann, "recycle ls", "new-team", "new-home", "old-team", "old-home")]
    [InlineData(Root, "recycle ls --all", "new-team", "old-team", "new-home", "old-home")]
    public async Task Pages_of_the_bin_start_with_the_latest_day(uint uid, string command, params string[] expected)
    {
        foreach (var age in new[] { "old", "new" })
        {
            foreach (var path in new[] { $"{Homes}/ann/{age}-home", $"{Lab}/{age}-team" })
            {
                _lab.Put(Ann, path);
                _lab.Remove(Ann, path);
            }
            Eos.Now += TimeSpan.FromDays(60);
            Eos.Settle();
        }

        var names = (await ReadPagesAsync(uid, command)).Select(item => item["restore-path"]!.Split('/')[^1]);

        Assert.Equal(expected, names);
    }

    [Theory]
    [InlineData("user ls", "name", "ann", "bob", "cem")]
    [InlineData("user ls --text=LAB", "name", "ann", "bob")]
    [InlineData("team ls --text=bob", "name", "lab")]
    [InlineData("quota ls", "space", $"{Homes}/ann/", $"{Homes}/bob/", $"{Homes}/cem/", $"{Lab}/")]
    [InlineData("quota ls --text=cem", "space", $"{Homes}/cem/")]
    public async Task Pages_list_each_match_once(string command, string key, params string[] expected) =>
        Assert.Equal(expected, (await ReadPagesAsync(Root, command)).Select(record => record[key]));

    [Theory]
    [InlineData("recycle ls")]
    [InlineData("share ls")]
    [InlineData("quota ls")]
    public void An_invalid_cursor_is_rejected(string command) =>
        Assert.Equal(
            Errno.Invalid,
            Eos.Refusal(head => Request(head, command) with { AcceptsCursor = true, Cursor = "x", Limit = 1 })
        );

    private static IEnumerable<string> TextOf(Report report) =>
        report.Records.Select(record => string.Join(' ', record.Pairs)).Concat(report.Lines);

    private static uint UserOf(string command) => command == "quota ls" ? Root : Ann;

    private void Fill(string command)
    {
        for (var number = 0; number < Count; number++)
        {
            var path = $"{Homes}/ann/{number}{Padding}";
            if (command == "quota ls")
            {
                _lab.Mkdir(Ann, path);
                _lab.Run(Root, $"quota set {path} --u=5 --v=1");
                continue;
            }

            _lab.Put(Ann, path);
            if (command == "share ls")
                _lab.Run(Ann, $"share add {path} --with=cem");
            else
                _lab.Remove(Ann, path);
        }
    }

    private Report Ask(uint uid, string command, Report? previous) =>
        Assert.IsType<Report>(
            Eos.Do(
                head =>
                    Request(head, command) with
                    {
                        AcceptsCursor = true,
                        From = previous?.Next ?? 0,
                        Cursor = previous?.Cursor ?? "",
                    },
                uid
            )
        );

    private Report ReadAsReleasedClient(string command)
    {
        var whole = _lab.Run(UserOf(command), command);
        while (whole.Next != 0)
        {
            var part = Assert.IsType<Report>(
                Eos.Do(head => Request(head, command) with { From = whole.Next }, UserOf(command))
            );
            whole = part with
            {
                Records = [.. whole.Records, .. part.Records],
                Lines = [.. whole.Lines, .. part.Lines],
            };
        }
        return whole;
    }

    private Task<Report> ReadAsync(string command, Action beforeRequest) =>
        new EosClient(new ObservedLink(Eos, beforeRequest), Eos.Head(UserOf(command)).Claim).AdministerAsync(
            command.Split(' ')[0],
            "ls",
            []
        );

    private async Task<List<AdminRecord>> ReadPagesAsync(uint uid, string command)
    {
        var request = Request(Eos.Head(uid), command);
        var client = new EosClient(new LinkInMemory(Eos), request.Head.Claim);
        var records = new List<AdminRecord>();
        var after = "";
        do
        {
            var reader = new ReportReader(client, request.Noun, request.Verb, request.Arguments, request.Options)
            {
                After = after,
                Limit = 1,
            };
            var page = await reader.ReadAsync(CancellationToken.None);
            records.Add(Assert.Single(page.Records));
            after = page.Cursor;
        } while (after.Length > 0);
        return records;
    }

    private sealed class ObservedLink(NamespaceInMemory eos, Action beforeRequest) : IGatewayLink
    {
        private readonly LinkInMemory _link = new(eos);

        public TransferSettings Transfer => _link.Transfer;

        public IAsyncEnumerable<IReply> AskAsync(IRequest request, CancellationToken cancel)
        {
            beforeRequest();
            return _link.AskAsync(request, cancel);
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
