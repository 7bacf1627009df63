using Eos.Identity;

namespace Eos.Host.XRootD;

/// <summary>The names of this node's users, read again when they are older than a minute.</summary>
internal sealed class OwnerNames
{
    private static readonly TimeSpan Life = TimeSpan.FromMinutes(1);

    private (UserBook Book, long Until) _known = (UserBook.Empty, 0);

    public async ValueTask<UserBook> ReadAsync()
    {
        var (book, until) = _known;
        if (Environment.TickCount64 < until)
            return book;
        book = await UserFiles.ReadAsync();
        _known = (book, Environment.TickCount64 + (long)Life.TotalMilliseconds);
        return book;
    }
}
