using Eos.Api;

namespace Eos.Host.Http;

/// <summary>The preconditions of an S3 object request. Has no side effects.</summary>
internal sealed record ObjectConditions(string? Match, string? NoneMatch)
{
    public DateTimeOffset? ModifiedSince { get; init; }

    public DateTimeOffset? UnmodifiedSince { get; init; }

    /// <summary>The modification time that the object must have for a conditional delete.</summary>
    public DateTimeOffset? Modified { get; init; }

    public long? Size { get; init; }

    public bool IsEmpty => this is { Match: null, NoneMatch: null, Modified: null, Size: null };

    private string HeaderPrefix { get; init; } = "";

    /// <param name="prefix">The prefix of the header names.</param>
    public static ObjectConditions Of(S3Request request, string prefix = "") =>
        new(request.Header($"{prefix}if-match"), request.Header($"{prefix}if-none-match"))
        {
            HeaderPrefix = prefix,
            ModifiedSince = TimeOf(request.Header($"{prefix}if-modified-since")),
            UnmodifiedSince = TimeOf(request.Header($"{prefix}if-unmodified-since")),
            Modified = TimeOf(request.Header("x-amz-if-match-last-modified-time")),
            Size = S3Request.ParseNumber(request.Header("x-amz-if-match-size"), "x-amz-if-match-size"),
        };

    /// <summary>Parses a date. Returns null for an invalid one, which HTTP ignores.</summary>
    public static DateTimeOffset? TimeOf(string? text) =>
        DateTimeOffset.TryParse(
            text,
            System.Globalization.CultureInfo.InvariantCulture,
            System.Globalization.DateTimeStyles.AssumeUniversal,
            out var time
        )
            ? time
            : null;

    /// <summary>Checks whether the client's copy is current.</summary>
    /// <exception cref="S3Error">A precondition failed.</exception>
    public bool IsNotModified(FileRecord file)
    {
        var seconds = file.Times.Modified.Seconds;
        var isOther = Match is null ? seconds > UnmodifiedSince?.ToUnixTimeSeconds() : !MatchesETag(Match, file);
        if (isOther)
            throw S3Error.Precondition(HeaderPrefix + (Match is null ? "If-Unmodified-Since" : "If-Match"));
        if (Modified is { } time && time.ToUnixTimeSeconds() != seconds)
            throw S3Error.Precondition("x-amz-if-match-last-modified-time");
        if (Size is { } size && size != (long)file.Content.Size)
            throw S3Error.Precondition("x-amz-if-match-size");
        return NoneMatch is null ? seconds <= ModifiedSince?.ToUnixTimeSeconds() : MatchesETag(NoneMatch, file);
    }

    /// <param name="file">The current object, or null if the key does not exist.</param>
    public void CheckForChange(FileRecord? file)
    {
        if (file is null && Match is not null)
            throw S3Error.NoSuchKey();
        if (file is not null && IsNotModified(file))
            throw S3Error.Precondition(HeaderPrefix + (NoneMatch is null ? "If-Modified-Since" : "If-None-Match"));
    }

    private static bool MatchesETag(string tags, FileRecord file) =>
        tags.Split(',', StringSplitOptions.TrimEntries)
            .Any(tag => tag == "*" || tag.Trim('"') == ObjectHeaders.Tag(file));
}
