using System.Text.RegularExpressions;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests in Chromium that everyday jobs with files and shares say what they do, and finish.</summary>
[Collection(ThreeGuideNodesCollection.Name)]
public sealed class ConsoleEverydayTests(ThreeGuideNodes site)
{
    private const string Home = "/eos/dev/home/ann";

    private const string Store = """
        async (directory, names, text) => {
          for (const name of names)
            await fetch(`api/files/contents?${new URLSearchParams({ path: `${directory}/${name}` })}`,
                    { method: 'PUT', body: text });
        }
        """;

    private GuideNode Node => site.First;

    [ChromiumFact]
    public async Task A_move_says_first_that_it_leaves_a_team_ends_a_link_or_exceeds_a_quota()
    {
        const string team = "/eos/dev/teams/small";
        await Node.RunAsync(
            $"""
            sudo eos team add small ann bob --quota 4M
            eos mkdir {team}/results {Home}/bulk; eos cp notes.txt {team}/results/
            sudo eos -r bob bob share add {team}/results --link
            head -c 10000000 /dev/zero > ten; eos cp ten {Home}/bulk/ten
            """
        );
        await using var ann = await Node.OpenConsoleAsync();

        await ann.GoAsync($"files?path={team}");
        await ann.ChooseAsync("Move", "results");
        await ann.SeesAsync("To:", "dialog");
        await ann.ClickAsync("Home");
        await ann.ClickAsync("Move here");
        Assert.Contains("away from the team small", await ann.SeesAsync("ends access by a link of bob", "dialog"));
        await ann.CaptureAsync("move-out");
        await ann.ClickAsync("Cancel");
        await ann.SeesAsync("Cancelled", "dialog .problem");
        Assert.Equal("results\n", await Node.RunAsync($"eos ls {team}"));
        await ann.ClickAsync("Move here");
        await ann.ClickAsync("Move anyway");
        await ann.SeesAsync("Moved results", "#notices");

        await ann.GoAsync($"files?path={Home}/bulk");
        await ann.ChooseAsync("Move", "ten");
        await ann.SeesAsync("To:", "dialog");
        await ann.ClickAsync("small");
        await ann.ClickAsync("Move here");
        Assert.Contains(
            "the directory of team small, which has",
            await ann.SeesAsync("uploads there would stop", "dialog")
        );
        await ann.CaptureAsync("move-over-quota");
        await ann.ClickAsync("Cancel");

        Assert.Contains("warning: moving 10", (await Node.TryAsync($"eos mv {Home}/bulk/ten {team}")).Error);
        Assert.Empty(ann.Faults);
    }

    [ChromiumFact]
    public async Task The_owner_and_the_sender_learn_that_uploads_to_a_public_folder_are_public()
    {
        await Node.RunAsync($"eos mkdir {Home}/gallery; eos share add {Home}/gallery --link");
        await using var ann = await Node.OpenConsoleAsync();
        await ann.ClickAsync("Share", "gallery/");
        await ann.Page.TypeAsync("dialog [name=recipient]", "Bob\n");
        await ann.SeesAsync("bob", "dialog tbody");
        await ann.Page.TypeAsync("dialog [name=recipient]", "nobody-else\n");
        Assert.DoesNotContain("eos ", await ann.SeesAsync("there is no user or team", "dialog .problem"));

        await ann.Page.SelectAsync("[name=purpose]", "upload");
        await ann.ClickAsync("Create a link");
        await ann.SeesAsync("anyone with a link can read the files that are uploaded", "dialog");
        await ann.CaptureAsync("public-uploads");
        Assert.DoesNotContain("upload", await Node.RunAsync($"eos share ls {Home}/gallery"));
        await ann.ClickAsync("Create the link anyway");

        var link = Regex.Match(await ann.SeesAsync("can upload", "dialog tbody"), @"(?s)can upload.*?(https://\S+)");
        await using var sender = await Node.OpenAsync(link.Groups[1].Value);
        await sender.SeesAsync("others without an account can read what you send");
        await sender.CaptureAsync("public-upload-page");
        Assert.Empty(ann.Faults);
    }

    [ChromiumFact]
    public async Task A_private_file_in_a_share_is_not_offered_for_changes_and_a_copy_names_it()
    {
        const string top = "/eos/dev/home/bob/joint";
        await Node.RunAsync(
            $"""
            sudo eos -b --stop-on-error <<END
            role bob bob
            mkdir {top}
            cp notes.txt {top}/open.txt
            cp notes.txt {top}/diary.txt
            share close {top}/diary.txt
            share add {top} --with ann --write
            END
            """
        );
        await using var ann = await Node.OpenConsoleAsync();
        await ann.GoAsync($"files?path={top}");
        await ann.SeesAsync("diary.txt", "tbody");
        await ann.Page.ClickAsync("[aria-label='Select all']");
        Assert.DoesNotContain(
            "Delete selected",
            await ann.SeesAsync("You cannot move or delete diary.txt", ".selected")
        );
        Assert.Contains("Rename", await MenuOfAsync(ann, "open.txt"));
        Assert.Equal("Details", await MenuOfAsync(ann, "diary.txt"));

        await ann.GoAsync($"entry?path={top}");
        await ann.ClickAsync("Copy");
        await ann.SeesAsync("To:", "dialog");
        await ann.SubmitAsync();
        await ann.SeesAsync("The copy lacks what you cannot read: diary.txt.", "#notices");
        Assert.Equal("open.txt\n", await Node.RunAsync($"eos ls {Home}/joint"));
        Assert.Empty(ann.Faults);
    }

    [ChromiumFact]
    public async Task Many_long_names_are_downloaded_and_a_link_s_pages_are_in_natural_order()
    {
        const string top = $"{Home}/many";
        var names = Enumerable.Range(1, 203).Select(number => $"{new string('\u0436', 60)} {number}").ToArray();
        await Node.RunAsync($"eos mkdir {top}");
        await using var ann = await Node.OpenConsoleAsync();
        await ann.Page.EvaluateFunctionAsync(Store, top, names, "");
        await ann.GoAsync($"files?path={top}");
        await ann.SeesAsync("203 entries");
        await ann.Page.ClickAsync("[aria-label='Select all']");
        await ann.SeesAsync("200 selected");

        var archive = await ann.Page.EvaluateExpressionAsync<string>(
            "fetch(document.querySelector('.selected a').href).then((zip) => zip.bytes()).then((all) => all.toBase64())"
        );
        await using var zip = new System.IO.Compression.ZipArchive(new MemoryStream(Convert.FromBase64String(archive)));
        Assert.Equal(names[..200].Order(), zip.Entries.Select(entry => entry.FullName).Order());

        await using var guest = await Node.OpenAsync(
            (await Node.RunAsync($"eos share add {top} --link | grep ^http")).Trim()
        );
        Assert.Equal(names[..200], (await guest.TextOfAsync("td a")).Split('\n'));
        await guest.CaptureAsync("link-page");
        await guest.Page.GoToAsync(
            await guest.Page.EvaluateExpressionAsync<string>("document.querySelector('table + a').href")
        );
        Assert.Equal(names[200..], (await guest.TextOfAsync("td a")).Split('\n'));
        Assert.Empty(ann.Faults);
    }

    [ChromiumFact]
    public async Task Files_are_found_previewed_and_dated_on_a_phone_and_not_shared_from_a_snapshot()
    {
        const string top = $"{Home}/phone";
        string[] found = ["\u0438\u0306od 2", "\u0438\u0306OD 10", "\u0439od 30"];
        await Node.RunAsync($"eos mkdir {top}; eos cp notes.txt {top}/gone.txt; eos rm {top}/gone.txt");
        await using var ann = await Node.OpenConsoleAsync();
        await ann.Page.EvaluateFunctionAsync(Store, top, found, "text");
        await ann.Page.EvaluateFunctionAsync(
            Store,
            top,
            (string[])["t.csv"],
            "Run;Temperature;;;Pressure;;\n1;2;3;4;5;6;7\n2;3;4;5;6;7;8\n"
        );

        await ann.GoAsync($"search?path={top}&text=%D0%B9od");
        Assert.Equal(found, (await ann.SeesAsync("od", "tbody td:nth-child(2)")).Split('\n'));

        await ann.Page.SetViewportAsync(new() { Width = 375, Height = 800 });
        await ann.GoAsync($"files?path={top}");
        var shown = Regex.Match(await ann.SeesAsync("t.csv", "tbody"), @"\d{4}-\d\d-\d\d \d\d:\d\d");
        Assert.True(shown.Success);
        await ann.CaptureAsync("phone-list");

        await ann.GoAsync($"files?path={top}&view=grid");
        await ann.SeesAsync("t.csv", ".gallery");
        await ann.ClickAsync("t.csv");
        await ann.SeesAsync("Temperature", "dialog th");
        await ann.Page.EvaluateExpressionAsync("history.back()");
        await Eventually.Is(() => ann.TextOfAsync("dialog"), text => text.Length == 0, "Back closes the viewer");
        await ann.SeesAsync("t.csv", ".gallery");
        await ann.ClickAsync("t.csv");
        await ann.ClickAsync("Close");
        await ann.Page.EvaluateExpressionAsync("history.back()");
        await Eventually.Is(() => ann.TextOfAsync(".gallery"), text => text.Length == 0, "one Back leaves the grid");

        var deleted = Regex.Match(await Node.RunAsync("eos recycle ls -m | grep gone.txt"), @"deletion-time=(\d+)");
        var day = DateTimeOffset.FromUnixTimeSeconds(long.Parse(deleted.Groups[1].Value));
        await ann.GoAsync($"bin?date={day:yyyy-MM-dd HH:mm}");
        await ann.SeesAsync("gone.txt", "tbody");

        await Node.RunAsync("sudo eos snapshot create /eos/dev phone");
        await ann.GoAsync($"files?path={top}/.snap/phone");
        await ann.SeesAsync("t.csv", "tbody");
        var menu = await MenuOfAsync(ann, "t.csv");
        Assert.Contains("Restore", menu);
        Assert.DoesNotMatch("Share|Make private", menu + await ann.TextOfAsync(".stack"));
        Assert.Empty(ann.Faults);
    }

    [ChromiumFact]
    public async Task A_picked_folder_arrives_with_its_empty_subfolders()
    {
        const string pick = """
            async () => {
              const folder = await (await navigator.storage.getDirectory())
                    .getDirectoryHandle('picked', { create: true });
              await folder.getDirectoryHandle('empty', { create: true });
              await folder.getFileHandle('file', { create: true });
              window.showDirectoryPicker = async () => folder;
            }
            """;
        await using var ann = await Node.OpenConsoleAsync();
        await ann.Page.EvaluateFunctionAsync(pick);

        await ann.ClickAsync("Upload a folder");

        await ann.SeesAsync("uploaded", ".upload .badge");
        Assert.Equal("empty\nfile\n", await Node.RunAsync($"eos ls {Home}/picked"));
        Assert.Empty(ann.Faults);
    }

    private static async Task<string> MenuOfAsync(BrowserTab tab, string row)
    {
        await tab.ClickAsync("⋯", row);
        var items = await tab.SeesAsync("Details", ".menu:popover-open");
        await tab.Page.EvaluateExpressionAsync("document.querySelector(':popover-open').hidePopover()");
        return items;
    }
}
