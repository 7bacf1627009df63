using System.Collections.Concurrent;
using PuppeteerSharp;

namespace Eos.Tests.Support;

/// <summary>A test that is skipped unless Chromium is installed.</summary>
public sealed class ChromiumFactAttribute : FactAttribute
{
    public ChromiumFactAttribute() => Skip = Child.Missing("needs Chromium (Debian package chromium)", "chromium");
}

internal static class Chromium
{
    /// <summary>Launches Chromium with background network access disabled.</summary>
    public static Task<IBrowser> StartAsync() => StartAsync(acceptsAnyCertificate: false);

    /// <inheritdoc cref="StartAsync()"/>
    public static Task<IBrowser> StartAsync(bool acceptsAnyCertificate)
    {
        var folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':');
        string[] asRoot = Environment.IsPrivilegedProcess ? ["--no-sandbox"] : [];
        return Puppeteer.LaunchAsync(
            new LaunchOptions
            {
                ExecutablePath = folders.Select(folder => Path.Combine(folder, "chromium")).First(File.Exists),
                Args =
                [
                    "--disable-gpu",
                    "--disable-quic",
                    "--disable-background-networking",
                    "--disable-component-update",
                    "--no-proxy-server",
                    .. asRoot,
                ],
                DefaultViewport = new ViewPortOptions { Width = 1280, Height = 900 },
                AcceptInsecureCerts = acceptsAnyCertificate,
                Timeout = 120_000,
            }
        );
    }
}

/// <summary>A browser tab with its own cookies, which tests operate by visible text, as a user would.</summary>
internal sealed class BrowserTab : IAsyncDisposable
{
    /// <summary>Finds and clicks an element in one step, because the page may re-render at any time.</summary>
    private const string Click = """
        (label, row) => {
          const top = [...document.querySelectorAll('dialog[open], :popover-open')].at(-1) ?? document;
          const within = row ? [...top.querySelectorAll('tr, dd')].filter((one) => one.innerText.includes(row)) : [top];
          const found = within.flatMap((one) => [...one.querySelectorAll('a, button')]).find((one) => one.innerText === label);
          found?.click();
          return found ? 'clicked' : document.body.innerText;
        }
        """;

    private readonly IBrowserContext _context;
    private readonly ConcurrentQueue<string> _faults = new();

    private BrowserTab(IBrowserContext context, IPage page)
    {
        _context = context;
        Page = page;
        page.DefaultNavigationTimeout = (int)Eventually.Timeout.TotalMilliseconds;
        page.PageError += (_, error) => _faults.Enqueue(error.Message);
        page.Console += (_, line) =>
        {
            if (line.Message.Text.Contains("Content Security Policy", StringComparison.Ordinal))
                _faults.Enqueue(line.Message.Text);
        };
    }

    public IPage Page { get; }

    /// <summary>Script errors and content security policy violations.</summary>
    public IEnumerable<string> Faults => _faults;

    public static async Task<BrowserTab> OpenAsync(IBrowser browser, string url)
    {
        var context = await browser.CreateBrowserContextAsync();
        var tab = new BrowserTab(context, await context.NewPageAsync());
        await tab.Page.GoToAsync(url);
        return tab;
    }

    /// <summary>Navigates to another page of the console without reloading.</summary>
    public Task GoAsync(string hash) => Page.EvaluateFunctionAsync("(hash) => { location.hash = hash; }", hash);

    /// <summary>Waits until the text is shown, and returns the full text of the selected elements.</summary>
    public Task<string> SeesAsync(string text, string selector = "body") =>
        Eventually.Is(
            () => TextOfAsync(selector),
            shown => shown.Contains(text, StringComparison.Ordinal),
            $"'{text}' is shown"
        );

    public Task<string> TextOfAsync(string selector) =>
        Page.EvaluateFunctionAsync<string>(
            "(selector) => [...document.querySelectorAll(selector)].map((one) => one.value ?? one.innerText).join('\\n')",
            selector
        );

    /// <summary>Clicks a button or link, within the dialog or menu if one is open.</summary>
    /// <param name="row">Text that identifies the row of the element.</param>
    public Task ClickAsync(string label, string row = "") =>
        Eventually.Is(
            () => Page.EvaluateFunctionAsync<string>(Click, label, row),
            did => did == "clicked",
            $"'{label}' is offered"
        );

    /// <summary>Opens the menu of a row and clicks one of its items.</summary>
    public async Task ChooseAsync(string label, string row) =>
        await Eventually.Is(
            async () =>
            {
                await Page.EvaluateExpressionAsync("document.querySelector(':popover-open')?.hidePopover()");
                await ClickAsync("⋯", row);
                return await Page.EvaluateFunctionAsync<string>(Click, label, "");
            },
            did => did == "clicked",
            $"the menu offers '{label}'"
        );

    /// <summary>Fills in the open dialog, submits it with Enter, and returns the command that it displayed.</summary>
    public async Task<string> SubmitAsync(params (string Field, string Text)[] fields)
    {
        foreach (var (field, text) in fields)
        {
            await Page.EvaluateFunctionAsync(
                "(field) => document.querySelector(field).select()",
                $"dialog [name={field}]"
            );
            await Page.TypeAsync($"dialog [name={field}]", text);
        }
        var command = await TextOfAsync("dialog .command");
        await Page.FocusAsync("dialog .buttons > :last-child");
        await Page.Keyboard.PressAsync("Enter");
        await Eventually.Is(() => TextOfAsync("dialog form"), form => form.Length == 0, "the dialog closes");
        return command;
    }

    /// <summary>Mocks an API route, so that the page receives the given records instead of the node's.</summary>
    public Task MockRouteAsync(string route, IEnumerable<object> records) =>
        Page.EvaluateFunctionAsync(
            """
            (route, records) => {
              const real = window.fetch;
              window.fetch = async (url, options) => url.startsWith(`api/${route}?`) ? Response.json({ records }) : real(url, options);
            }
            """,
            route,
            records
        );

    /// <summary>Picks a local folder as "Upload a folder" does.</summary>
    public async Task UploadFolderAsync(string folder) =>
        await (await Page.QuerySelectorAsync("input[webkitdirectory]")).UploadFileAsync(folder);

    /// <summary>Saves a wide and a narrow screenshot if <c>EOS_SCREENSHOTS</c> names a directory.</summary>
    public async Task CaptureAsync(string name)
    {
        if (Environment.GetEnvironmentVariable("EOS_SCREENSHOTS") is not { Length: > 0 } folder)
            return;
        Directory.CreateDirectory(folder);
        await Page.ScreenshotAsync(Path.Combine(folder, $"{name}.png"));
        var wide = Page.Viewport;
        await Page.SetViewportAsync(new() { Width = 375, Height = wide.Height });
        await Page.ScreenshotAsync(Path.Combine(folder, $"{name}-narrow.png"));
        await Page.SetViewportAsync(wide);
    }

    public async ValueTask DisposeAsync() => await _context.CloseAsync();
}
