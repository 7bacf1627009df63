using System.Net;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests uploads, listings and the recycle bin of the console with more than one file.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ConsoleBulkTests(ConsoleInstance eos)
{
    /// <summary>Makes the first two uploads look as if their responses were lost.</summary>
    private const string LoseResponses = """
        () => {
          const send = XMLHttpRequest.prototype.send;
          let puts = 0;
          XMLHttpRequest.prototype.send = function (body) {
            if (++puts <= 2) Object.defineProperty(this, 'status', { value: 0 });
            send.call(this, body);
          };
        }
        """;

    /// <summary>Makes the page's timers a hundred times faster, and records all its requests.</summary>
    private const string Hurry = """
        () => {
          const wait = setTimeout;
          window.setTimeout = (run, delay) => wait(run, delay / 100);
          performance.setResourceTimingBufferSize(100000);
        }
        """;

    /// <summary>Counts uploads, and answers each as if the disks were full.</summary>
    private const string FillDisks = """
        () => {
          window.puts = 0;
          XMLHttpRequest.prototype.send = function () {
            window.puts++;
            Object.defineProperties(this, { status: { value: 507 }, responseText: { value: 'no space left' } });
            this.getResponseHeader = (name) => (name === 'X-Eos-Errno' ? '28' : null);
            queueMicrotask(() => this.onloadend());
          };
        }
        """;

    private static readonly ParallelOptions Concurrently = new() { MaxDegreeOfParallelism = 8 };

    [ChromiumFact]
    public async Task An_idle_page_asks_for_marks_again_only_after_a_change_or_an_input()
    {
        const string top = "/eos/dev/idle";
        await eos.EosAsync("mkdir", top);
        await Parallel.ForAsync(0, 200, Concurrently, async (i, _) => await eos.EosAsync("touch", $"{top}/{i}"));
        await using var tab = await eos.LogInAsync();
        await tab.Page.EvaluateFunctionAsync(Hurry);
        await tab.GoAsync($"files?path={top}");
        await SeesRequestsAsync(tab, "files/access?", count => count > 0);

        var polls = await SeesRequestsAsync(tab, "files?", _ => true);
        await SeesRequestsAsync(tab, "files?", count => count > polls + 20);
        Assert.Equal(1, await SeesRequestsAsync(tab, "files/access?", _ => true));

        await eos.EosAsync("chmod", "600", $"{top}/0");
        await SeesRequestsAsync(tab, "files/access?", count => count == 2);
        await tab.Page.Keyboard.PressAsync("Shift");
        await SeesRequestsAsync(tab, "files/access?", count => count == 3);
        Assert.Empty(tab.Faults);
    }

    [ChromiumFact]
    public async Task Full_disks_are_waited_for_once_and_not_for_each_file()
    {
        using var local = new TemporaryFolder();
        await using var tab = await OpenAsync("/eos/dev/crowded");
        await tab.Page.EvaluateFunctionAsync(Hurry);
        await tab.Page.EvaluateFunctionAsync(FillDisks);

        await UploadAsync(tab, local, 30, "text");

        Assert.Contains("no space left", await tab.SeesAsync("30 failed", ".upload"));
        Assert.InRange(await tab.Page.EvaluateExpressionAsync<int>("puts"), 40, 70);
        await tab.CaptureAsync("upload-failed");
        Assert.Empty(tab.Faults);
    }

    [ChromiumFact]
    public async Task A_dropped_folder_is_uploaded_with_its_empty_directories()
    {
        const string top = "/eos/dev/dragged";
        using var local = new TemporaryFolder();
        Directory.CreateDirectory(local.Of("tree/empty"));
        await File.WriteAllTextAsync(local.Of("tree/file"), "text");
        await using var tab = await OpenAsync(top);
        var box = await (await tab.Page.QuerySelectorAsync("[data-route=files]")).BoundingBoxAsync();
        var data = new
        {
            items = Array.Empty<string>(),
            files = new[] { local.Of("tree") },
            dragOperationsMask = 1,
        };

        foreach (var type in (string[])["dragEnter", "dragOver", "drop"])
            await tab.Page.Client.SendAsync(
                "Input.dispatchDragEvent",
                new
                {
                    type,
                    x = box.X + 9,
                    y = box.Y + 9,
                    data,
                }
            );

        await tab.SeesAsync("uploaded", ".upload .badge");
        Assert.Equal("empty\nfile", await eos.EosAsync("ls", $"{top}/tree"));
        Assert.Empty(tab.Faults);
    }

    [ChromiumFact]
    public async Task A_new_file_takes_one_request_and_an_answer_for_all_files_applies_to_one_upload()
    {
        const string top = "/eos/dev/repeated";
        using var local = new TemporaryFolder();
        using var root = await eos.ClientAsync();
        await using var tab = await OpenAsync(top);
        await tab.Page.EvaluateExpressionAsync("performance.setResourceTimingBufferSize(10000)");

        await UploadAsync(tab, local, 8, "first");
        await tab.SeesAsync("8 of 8 files");
        await SeesRequestsAsync(tab, "tree%2F", count => count == 8);

        await AnswerAsync("Replace all", 8, "second", "8 of 8 files (48\u00a0B)");
        await AnswerAsync("Skip all", 9, "third", "1 of 9 files (45\u00a0B), 8 skipped");
        await AnswerAsync("Cancel all", 9, "fourth", "canceled");
        for (var i = 0; i < 9; i++)
        {
            var stored = await root.Http.GetStringAsync($"files/contents?path={top}/tree/{i}");
            Assert.Equal(i < 8 ? "second" : "third", stored);
        }
        Assert.Empty(tab.Faults);

        async Task AnswerAsync(string answer, int files, string text, string outcome)
        {
            await UploadAsync(tab, local, files, text);
            await tab.SeesAsync("already exists", "dialog");
            await tab.CaptureAsync("upload-conflict");
            await tab.ClickAsync(answer);
            await tab.SeesAsync(outcome, ".upload:last-child");
        }
    }

    [ChromiumFact]
    public async Task After_a_lost_response_only_a_file_with_the_same_contents_counts_as_uploaded()
    {
        const string top = "/eos/dev/unanswered";
        using var local = new TemporaryFolder();
        await using var tab = await OpenAsync(top);
        await eos.EosAsync("mkdir", $"{top}/tree");
        await eos.StoreAsync($"{top}/tree/1", "hers");
        await tab.Page.EvaluateFunctionAsync(LoseResponses);

        await UploadAsync(tab, local, 2, "mine");

        await tab.SeesAsync($"{top}/tree/1", "dialog");
        await tab.ClickAsync("Skip");
        await tab.SeesAsync("1 of 2 files (8\u00a0B), 1 skipped");
        Assert.Empty(tab.Faults);
    }

    [ChromiumFact]
    public async Task Failed_files_are_listed_and_can_be_retried()
    {
        const string top = "/eos/dev/blocked";
        using var local = new TemporaryFolder();
        await using var tab = await OpenAsync(top);
        await eos.StoreAsync($"{top}/tree");

        await UploadAsync(tab, local, 2, "text");
        await tab.SeesAsync("2 failed");
        await eos.EosAsync("rm", $"{top}/tree");
        await tab.ClickAsync("Retry");

        Assert.DoesNotContain("failed", await tab.SeesAsync("2 of 2 files", ".upload"));
        Assert.Empty(tab.Faults);
    }

    [ChromiumFact]
    public async Task A_listing_is_in_natural_order_and_the_focus_stays_with_its_file()
    {
        const string top = "/eos/dev/ordered";
        await eos.EosAsync("mkdir", "-p", $"{top}/zoo");
        await eos.StoreAsync($"{top}/run10");
        await eos.StoreAsync($"{top}/run2");
        await using var tab = await OpenAsync(top);
        await tab.SeesAsync("zoo/\nrun2\nrun10", "td.text a");

        await tab.Page.FocusAsync("[aria-label='Actions for run2']");
        await eos.StoreAsync($"{top}/run1");
        await tab.Page.EvaluateExpressionAsync("import('/console/panels.js').then((all) => all.refreshPanels())");
        await tab.SeesAsync("run1\nrun2", "td.text a");
        Assert.Equal("Actions for run2", await FocusedAsync("ariaLabel"));

        await tab.Page.Keyboard.PressAsync("Enter");
        await tab.Page.Keyboard.PressAsync("ArrowUp");
        Assert.Equal("Details", await FocusedAsync("innerText"));
        await tab.Page.Keyboard.PressAsync("ArrowDown");
        Assert.Equal("Preview", await FocusedAsync("innerText"));
        Assert.Empty(tab.Faults);

        Task<string> FocusedAsync(string property) =>
            tab.Page.EvaluateExpressionAsync<string>($"document.activeElement.{property}");
    }

    [ChromiumFact]
    public async Task The_bin_is_searched_and_paged_and_a_selection_of_all_pages_is_restored()
    {
        const string top = "/eos/dev/discarded";
        await FillBinAsync(top, 205);
        await using var tab = await eos.LogInAsync();
        await tab.GoAsync("bin");
        await tab.SeesAsync("Deleted by");

        await tab.Page.TypeAsync("[name=text]", "DISCARDED\n");
        await tab.SeesAsync("Next page", "a[href*=DISCARDED]");
        await tab.ClickAsync("Next page");
        await tab.SeesAsync("First page");
        await tab.Page.ClickAsync("[aria-label='Select all']");
        await tab.CaptureAsync("bin");
        await tab.ClickAsync("Delete selected");
        await tab.SubmitAsync();
        await tab.SeesAsync("Deleted 5 items");

        await tab.ClickAsync("First page");
        await tab.SeesAsync(top, "tbody tr:nth-child(200)");
        await tab.Page.ClickAsync("tbody [type=checkbox]");
        await tab.ClickAsync("Select all 200");
        await tab.SeesAsync("200 selected");
        await tab.ClickAsync("Restore selected");
        await tab.SubmitAsync();
        await tab.SeesAsync("No deleted entry matches.");
        Assert.Equal(200, (await eos.EosAsync("ls", top)).Split('\n').Length);
        Assert.Empty(tab.Faults);
    }

    [Fact]
    public async Task The_bin_names_who_deleted_and_its_next_page_is_unaffected_by_a_restore()
    {
        const string top = "/eos/dev/cursor";
        await FillBinAsync(top, 3);
        using var root = await eos.ClientAsync();
        var all = await root.GetAsync($"bins?text={top}&limit=10");
        Assert.All(all.Records, item => Assert.Equal(ConsoleInstance.User, (string?)item!["user"]));
        Assert.All(all.Records, item => Assert.Equal("root", (string?)item!["deleted-by"]));
        Assert.Empty(KeysOf(all).Except(KeysOf(await root.GetAsync("bins?text=ROOT"))));

        var first = await root.GetAsync($"bins?text={top}&limit=2");
        await eos.EosAsync("recycle", "restore", KeysOf(first)[1]);
        var after = Uri.EscapeDataString((string)first.Body["next"]!);
        var second = await root.GetAsync($"bins?text={top}&limit=2&after={after}");

        Assert.Equal(3, (int)all.Body["total"]!);
        Assert.Null(first.Body["total"]);
        Assert.Equal(KeysOf(all).Order(), KeysOf(first).Concat(KeysOf(second)).Order());
        Assert.Null(second.Body["next"]);
        Assert.Equal(HttpStatusCode.BadRequest, (await root.GetAsync("bins?limit=0")).Status);

        static List<string> KeysOf(ConsoleAnswer page) =>
            [.. page.Records.Select(item => (string)item!["restore-key"]!)];
    }

    /// <summary>Waits for a number of finished requests whose URL contains a text, and returns it.</summary>
    private static Task<int> SeesRequestsAsync(BrowserTab tab, string text, Func<int, bool> isExpected)
    {
        const string count = "(text) => performance.getEntries().filter((one) => one.name.includes(text)).length";
        return Eventually.Is(() => tab.Page.EvaluateFunctionAsync<int>(count, text), isExpected, $"requests: {text}");
    }

    /// <summary>Creates empty files as a user, and deletes them as root.</summary>
    private async Task FillBinAsync(string top, int files)
    {
        await eos.EosAsync("mkdir", top);
        await eos.EosAsync("chown", ConsoleInstance.User, top);
        await eos.EosAsync("recycle", "config", "--add-bin", top);
        await Parallel.ForAsync(0, files, Concurrently, async (i, _) =>
        {
            await eos.EosAsync("-r", ConsoleInstance.User, ConsoleInstance.User, "touch", $"{top}/{i}");
            await eos.EosAsync("rm", $"{top}/{i}");
        });
    }

    private async Task<BrowserTab> OpenAsync(string top)
    {
        await eos.EosAsync("mkdir", "-p", top);
        var tab = await eos.LogInAsync();
        await tab.GoAsync($"files?path={top}");
        await tab.SeesAsync(top, "[data-route=files] .command");
        return tab;
    }

    private static async Task UploadAsync(BrowserTab tab, TemporaryFolder local, int files, string text)
    {
        Directory.CreateDirectory(local.Of("tree"));
        for (var i = 0; i < files; i++)
            await File.WriteAllTextAsync(local.Of($"tree/{i}"), text);
        await tab.UploadFolderAsync(local.Of("tree"));
    }
}
