using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Tests.Unit.Gateway;

public class PageReaderTests
{
    private readonly List<string> _cursors = [];

    [Fact]
    public async Task Each_page_starts_after_the_last_name_of_the_one_before()
    {
        Page[] pages = [PageOf(more: true, "b", "c"), PageOf(more: true, "d"), PageOf(more: false, "e")];

        Assert.Equal(pages, await Listings.ReadAsync(Serve(pages), "a").ToArrayAsync());
        Assert.Equal(["a", "c", "d"], _cursors);
    }

    [Fact]
    public async Task A_failed_page_is_returned_as_null_and_ends_the_listing()
    {
        var first = PageOf(more: true, "a");

        var pages = await Listings.ReadAsync(Serve(first, new Unknown(default, default))).ToArrayAsync();

        Assert.Equal([first, null], pages.AsEnumerable());
    }

    [Fact]
    public async Task An_exception_of_a_read_reaches_the_caller()
    {
        var pages = PageReader.ReadAsync(
            "",
            after => after == "" ? Task.FromResult("a") : throw new EosException(Errno.TryAgain, "timeout"),
            page => page
        );

        await Assert.ThrowsAsync<EosException>(async () => await pages.ToArrayAsync());
    }

    [Fact]
    public async Task No_page_is_read_ahead()
    {
        await Listings.ReadAsync(Serve(PageOf(more: true, "a"))).FirstAsync();

        Assert.Equal([""], _cursors);
    }

    private Func<string, Task<IReply?>> Serve(params IReply[] replies) =>
        after =>
        {
            _cursors.Add(after);
            return Task.FromResult<IReply?>(replies[_cursors.Count - 1]);
        };

    private static Page PageOf(bool more, params string[] names) =>
        new(default, default, null!, [.. names.Select(name => new FileEntry(name, null!))], more);
}
