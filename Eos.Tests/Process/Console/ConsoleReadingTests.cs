using System.Text;
using System.Text.RegularExpressions;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests in Chromium how a user reads tables, documents, logs, photos and S3 versions.</summary>
public sealed class ConsoleReadingTests(GuideNode node) : IClassFixture<GuideNode>
{
    private const string Home = "/eos/dev/home/ann";

    /// <summary>Returns the title lines and the rows of a table with bars between their cells, or "text".</summary>
    private const string ReadTable = """
        async (text) => {
          const table = (await import('/console/tables.js')).parseTable(text, false);
          return table ? [...table.title, ...[table.head, ...table.rows].map((row) => row.join('|'))].join('\n') : 'text';
        }
        """;

    /// <summary>Uploads 60 photos. The first has a red thumbnail in its Exif data, and is large.</summary>
    private const string UploadPhotos = """
        async (directory) => {
          const photo = (width, color) => {
            const canvas = new OffscreenCanvas(width, width * 0.75);
            Object.assign(canvas.getContext('2d'), { fillStyle: color }).fillRect(0, 0, width, width);
            return canvas.convertToBlob({ type: 'image/jpeg' });
          };
          const small = await photo(160, 'red');
          const length = small.size + 8;
          const exif = [new Uint8Array([255, 216, 255, 225, length >> 8, length & 255]), 'Exif\0\0', small];
          for (let number = 1; number <= 60; number++) {
            const plain = await photo(640, `hsl(${180 + 2 * number} 60% 50%)`);
            const body = number > 1 ? plain : new Blob([...exif, plain.slice(2), new Uint8Array(200000)]);
            await fetch(`api/files/contents?path=${directory}/img${number}.jpg`, { method: 'PUT', body });
          }
        }
        """;

    private const string CountDownloads = """
        () => {
          const real = window.fetch;
          window.downloads = { all: 0, running: 0, peak: 0 };
          window.fetch = (url, options) => {
            if (!url.includes('files/contents')) return real(url, options);
            downloads.all++;
            downloads.peak = Math.max(downloads.peak, ++downloads.running);
            return real(url, options).finally(() => downloads.running--);
          };
        }
        """;

    private static readonly (string Text, string Shown)[] Tables =
    [
        ("Run 3, lab B\nBy Ann, Bob\nid;mass\nA;1,5\n", "Run 3, lab B\nBy Ann, Bob\nid|mass\nA|1,5"),
        ("Run 3, lab B\nid,mass\nA,1.5\n", "Run 3, lab B\nid|mass\nA|1.5"),
        ("Size, mm;Mass, g\n1,5;20,1\n", "Size, mm|Mass, g\n1,5|20,1"),
        ("Run 3;;\n;;\na;b;c\n1;2;3", "Run 3\na|b|c\n1|2|3"),
        ("# counts, v2\ngene\tnote\nabc\tlow, repeat\n", "# counts, v2\ngene|note\nabc|low, repeat"),
        ("Run;Heat;;;Load;;\n1;2;3;4;5;6;7\n", "Run|Heat|||Load||\n1|2|3|4|5|6|7"),
        ("sep=,\na,b\n1,5\n", "a|b\n1|5"),
        ("id,tags\nA,x;y\nB,z;w\n", "id|tags\nA|x;y\nB|z;w"),
        ("a,b\n\"x \"\"y\"\"\nz\",5\" disk\n", "a|b\nx \"y\"\nz|5\" disk"),
        ("mass\n1,5\n2,75\n", "text"),
        ("Size, mm\n1,5\n2,75\n", "text"),
        ("x y\n1,5 20,1\n", "text"),
    ];

    [ChromiumFact]
    public async Task Tables_keep_their_values_however_they_are_saved()
    {
        await using var ann = await node.OpenConsoleAsync();

        foreach (var (text, shown) in Tables.Concat(Enumerable.Range(0, 200).Select(RandomTable)))
            Assert.Equal((text, shown), (text, await ann.Page.EvaluateFunctionAsync<string>(ReadTable, text)));

        await StoreAsync("table/a.csv", "Run 3, lab B\r\n<b>id</b>;Größe µm\r\nA;1,5 \u0080\r\n", Encoding.Latin1);
        await ann.GoAsync($"files?path={Home}/table");
        await ann.ClickAsync("a.csv");
        await ann.SeesAsync("<b>id</b>\nGröße µm\nA\n1,5 €", ".preview :is(th, td)");
        await ann.CaptureAsync("table");
        await ann.ClickAsync("Show as text");
        await ann.SeesAsync("A;1,5", ".preview pre");
        Assert.Empty(ann.Faults);
    }

    [ChromiumFact]
    public async Task A_document_keeps_its_formulas_and_its_links_lead_to_a_log_and_a_directory()
    {
        const string document = """
            *See $x*y*z$* for $5 or **more** than $6.

            $$
            - a*b*c
            $$

            [log](../run%201.log) [data](../data) [above](../../../../../../../x)
            """;
        await StoreAsync("paper/text/a.md", document);
        await StoreAsync("paper/data/inside.txt", "text");
        await StoreAsync("paper/run 1.log", string.Concat(Enumerable.Repeat("a line ä\n", 20_000)) + "the last ä\n");
        var link = Regex.Match(await node.RunAsync($"eos share add {Home}/paper --link"), @"https://\S+").Value;
        await using var ann = await node.OpenConsoleAsync();
        await ann.GoAsync($"files?path={Home}/paper/text");
        await using var outsider = await node.OpenAsync($"{link}/text");

        foreach (var tab in new[] { ann, outsider })
        {
            await tab.ClickAsync("a.md");
            await tab.SeesAsync("See $x*y*z$", ".document em");
            Assert.Equal("more", await tab.TextOfAsync(".document strong"));
            Assert.Equal("$$\n- a*b*c\n$$", await tab.TextOfAsync(".document pre"));
            Assert.Equal("log\ndata", await tab.TextOfAsync(".document a"));
            await tab.CaptureAsync("formulas");
            await tab.ClickAsync("log");
            await tab.SeesAsync("Showing the first", ".preview");
            await tab.ClickAsync("Show the end");
            Assert.StartsWith("a line ä\n", await tab.SeesAsync("the last ä", ".preview > pre"));
            await tab.CaptureAsync("log");
            await tab.ClickAsync("Close");
            await (tab == ann ? tab.ClickAsync("data") : FollowAsync(tab, "data"));
            await tab.SeesAsync("inside.txt");
            Assert.Empty(await tab.Page.QuerySelectorAllAsync("dialog"));
            Assert.Empty(tab.Faults);
        }

        static Task FollowAsync(BrowserTab tab, string label) =>
            Task.WhenAll(tab.Page.WaitForNavigationAsync(), tab.ClickAsync(label));
    }

    [ChromiumFact]
    public async Task The_grid_loads_only_the_photos_in_view_and_two_at_a_time()
    {
        await StoreAsync("photos/broken <i>.png", "no image");
        await node.RunAsync(
            $"eos mkdir {Home}/photos/raw; for n in pdf csv py zip root; do eos touch {Home}/photos/a.$n; done"
        );
        await using var ann = await node.OpenConsoleAsync();
        await ann.Page.EvaluateFunctionAsync(UploadPhotos, $"{Home}/photos");
        await ann.Page.EvaluateFunctionAsync(CountDownloads);
        await ann.GoAsync($"files?path={Home}/photos");
        await ann.SeesAsync("broken <i>.png\nimg1.jpg\nimg2.jpg", "td.text a");
        Assert.NotNull(await ann.Page.QuerySelectorAsync("[data-key$='a.csv'] [data-kind=table]"));
        await ann.CaptureAsync("icons");

        await ann.ClickAsync("Grid");
        Assert.True((await ColorAsync("img1.jpg"))[0] > 240, "the red thumbnail is shown instead of the photo");
        await ColorAsync("img5.jpg");
        Assert.InRange(await ann.Page.EvaluateExpressionAsync<int>("downloads.all"), 6, 30);
        Assert.Equal(2, await ann.Page.EvaluateExpressionAsync<int>("downloads.peak"));
        await ann.Page.EvaluateExpressionAsync("scrollTo(0, document.body.scrollHeight)");
        await ColorAsync("img60.jpg");
        Assert.InRange(await ann.Page.EvaluateExpressionAsync<int>("downloads.all"), 7, 59);
        await ann.Page.EvaluateExpressionAsync("scrollTo(0, 0)");
        await ann.CaptureAsync("grid");

        await ann.ClickAsync("Name ↑");
        await ann.SeesAsync("raw/\nimg60.jpg\nimg59.jpg", ".gallery td.text a");
        await ann.Page.ClickAsync("[data-key$='img60.jpg'] canvas");
        await ann.SeesAsync("img60.jpg", "dialog h2");
        Assert.Empty(ann.Faults);

        Task<int[]> ColorAsync(string name) =>
            Eventually.Is(
                () =>
                    ann.Page.EvaluateExpressionAsync<int[]>(
                        $"[...document.querySelector(`[data-key$='/{name}'] canvas`)"
                            + "?.getContext('2d').getImageData(160, 120, 1, 1).data ?? []]"
                    ),
                color => color is [_, _, _, 255],
                $"{name} is drawn"
            );
    }

    [ChromiumFact]
    public async Task An_S3_version_is_listed_opened_and_restored_with_its_metadata()
    {
        const string path = "/eos/dev/s3/kept/sub/a.txt";
        const string url = "https://host1:8445/kept";
        const string curl =
            "curl -fsS --cacert ~/.config/eos/ca.pem --aws-sigv4 aws:amz:us-east-1:s3 "
            + "-u $AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY -H x-amz-content-sha256:UNSIGNED-PAYLOAD";
        await node.RunAsync(
            $"""
            eos s3 key add > s3.env; . ./s3.env; {curl} -X PUT {url}
            {curl} -X PUT -d '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>' '{url}?versioning='
            {curl} -X PUT -d first -H content-type:text/x-first -H x-amz-meta-run:7 {url}/sub/a.txt
            {curl} -X DELETE {url}/sub/a.txt
            {curl} -X PUT -d 'the second' {url}/sub/a.txt
            {curl} -X PUT -d another {url}/sub/a.txt.old
            """
        );
        await using var ann = await node.OpenConsoleAsync();
        await using var cem = await node.AcceptInvitationAsync("cem", "blue river stone");
        await ann.GoAsync($"entry?path={path}");

        var shown = await ann.SeesAsync("delete marker", "[data-route='files/history'] td.text");
        Assert.Matches(@"^S3 version \(current\)\n\w+\nS3 delete marker\n\w+\nS3 version\n\w+$", shown);
        var version = shown.Split('\n')[^1];
        await ann.Page.SetViewportAsync(new() { Width = 1280, Height = 1300 });
        await ann.CaptureAsync("object-versions");
        await ann.ClickAsync("S3 version", version);
        await ann.SeesAsync("first", "dialog pre");
        await ann.ClickAsync("Close");
        await node.RunAsync($"eos share close {path}");
        await ann.ClickAsync("Restore", version);
        await ann.SubmitAsync();

        var restored = await node.RunAsync($"{curl} -i {url}/sub/a.txt");
        Assert.EndsWith("\nfirst", restored);
        Assert.Contains("text/x-first", restored);
        Assert.Contains("x-amz-meta-run: 7", restored);
        Assert.StartsWith("-rw------+", await node.RunAsync($"eos ls -l {path}"));
        Assert.Equal(4, Regex.Count(await node.RunAsync($"{curl} '{url}?versions='"), "<Key>sub/a.txt<"));
        foreach (var route in new[] { $"object-versions?path={path}", $"contents?path={path}&version={version}" })
            Assert.Equal(
                403,
                await cem.Page.EvaluateExpressionAsync<int>($"fetch('api/files/{route}').then((r) => r.status)")
            );
        Assert.Empty(ann.Faults);

        await node.RunAsync($"eos share add {path} --with cem");
        const string restorePrivate = """
            async (path) => {
              const api = await import('/console/api.js');
              const { version } = (await api.read('files/object-versions', { path })).records[1];
              return api.act('files/restore-object', { path, version }).catch((error) => error.message);
            }
            """;
        Assert.Contains(
            "this version is private, but the file is shared",
            await ann.Page.EvaluateFunctionAsync<string>(restorePrivate, path)
        );
    }

    [Fact]
    public async Task Hints_for_ls_and_find_appear_only_on_a_terminal()
    {
        const string commands = $"dotnet $PROGRAM ls; dotnet $PROGRAM find --name=run*.txt {Home}";

        var onTerminal = await node.RunAsync($"script -qec '{commands}' /dev/null < /dev/null");

        Assert.Contains("'eos ls /~' lists your home", onTerminal);
        Assert.Contains(@"use --name '^run.*\.txt$'", onTerminal);
        Assert.Equal("eos\n", await node.RunAsync($"({commands}) 2>&1"));
    }

    [Fact]
    public void The_log_of_a_start_has_none_of_the_routine_lines_of_Akka()
    {
        Assert.Contains("serving /eos/dev", node.Log);
        Assert.DoesNotMatch("Singleton manager|Idle entities|ShardCoordinator was moved|Starting up", node.Log);
    }

    /// <summary>Writes a table in a random dialect, and returns it with what must be shown.</summary>
    private static (string Text, string Shown) RandomTable(int seed)
    {
        var random = new Random(seed);
        var separator = Pick(",", ";", "\t");
        var width = random.Next(2, 6);
        var title = Pick("", "Run 3", "Run 3, lab B", "# by Ann, Bob; final");
        string[] values = ["1,5", "20.1", "-3", "1.234,50", "low, repeat", "5\" disk", "A"];
        string[][] rows =
        [
            ["id", .. random.GetItems(["mass", "Size, mm", "Größe"], width - 1)],
            .. Enumerable.Range(0, random.Next(2, 6)).Select(_ => random.GetItems(values, width)),
        ];
        var lines = rows.Select(row => string.Join(separator, row.Select(Quote))).Prepend(title);
        var shown = rows.Select(row => string.Join('|', row)).Prepend(title);
        return (string.Join(Pick("\n", "\r\n", "\r"), lines), string.Join('\n', shown).TrimStart());

        string Pick(params string[] choices) => choices[random.Next(choices.Length)];

        string Quote(string cell) => cell.Contains(separator) ? $"\"{cell}\"" : cell;
    }

    private async Task StoreAsync(string name, string text, Encoding? encoding = null)
    {
        using var local = new TemporaryFolder();
        await File.WriteAllBytesAsync(local.Of("file"), (encoding ?? Encoding.UTF8).GetBytes(text));
        await node.RunAsync(
            $"eos mkdir -p {Home}/{Path.GetDirectoryName(name)}; eos cp {local.Of("file")} '{Home}/{name}'"
        );
    }
}
