using Eos.Api;
using Eos.Kernel;
using static Eos.Api.FeedProtocol;

namespace Eos.Operations;

/// <summary>Sends the text of a <see cref="PeerSite"/> in parts, because a large one exceeds a message.</summary>
internal static class SiteParts
{
    /// <summary>The characters in each part but the last, which is shorter. The text is ASCII.</summary>
    public const int PartLength = 512 << 10;

    private const int MaxAttempts = 5;

    /// <summary>Adds the requested part to a response, unless the mirror has the text.</summary>
    public static Described AddTo(Described response, Describe request, string text, string digest)
    {
        if (digest == request.KnownSite)
            return response;
        if (request.SitePart == 0)
            return response with { Site = text };

        var start = (int)Math.Min((request.SitePart - 1L) * PartLength, text.Length);
        return response with
        {
            Site = text.Substring(start, Math.Min(PartLength, text.Length - start)),
            SiteDigest = digest,
        };
    }

    /// <summary>
    /// Returns the response to the first part, with the whole text. If the accounts change between two parts, it starts
    /// over, so that they always include the owners of the described entries.
    /// </summary>
    /// <param name="ask">Sends the request for a part.</param>
    public static async Task<Described> ReadAsync(Func<uint, Task<Described>> ask)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var first = await ask(1);
            if (first.SiteDigest.Length == 0)
                return first;

            List<string> parts = [first.Site];
            var last = first;
            while (last.SiteDigest == first.SiteDigest && last.Site.Length == PartLength)
            {
                last = await ask((uint)parts.Count + 1);
                parts.Add(last.Site);
            }
            if (last.SiteDigest == first.SiteDigest)
                return first with { Site = string.Concat(parts) };
        }

        throw new EosException(Errno.TryAgain, "the accounts of the other site changed while they were read");
    }
}
