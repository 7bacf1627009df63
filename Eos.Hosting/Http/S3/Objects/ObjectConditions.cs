using Eos.Api;

namespace Eos.Host.Http;

/// <summary>The conditions of a request about an object. Pure.</summary>
internal sealed record ObjectConditions(string? Match, string? NoneMatch)
{
    public DateTimeOffset? ModifiedSince { get; init; }

    public DateTimeOffset? UnmodifiedSince { get; init; }

    /// <summary>Of a removal: the object's own time and size.</summary>
    public DateTimeOffset? Modified { get; init; }

    public long? Size { get; init; }

    public bool IsEmpty => this is { Match: null, NoneMatch: null, Modified: null, Size: null };

    /// <param name="prefix">Before the names of the headers.</param>
    public static ObjectConditions Of(S3Request request, string prefix = "") =>
        new(request.Header($"{prefix}if-match"), request.Header($"{prefix}if-none-match"))
        {
            ModifiedSince = TimeOf(request.Header($"{prefix}if-modified-since")),
            UnmodifiedSince = TimeOf(request.Header($"{prefix}if-unmodified-since")),
            Modified = TimeOf(request.Header("x-amz-if-match-last-modified-time")),
            Size = S3Request.Number(request.Header("x-amz-if-match-size"), "x-amz-if-match-size"),
        };

    /// <summary>Null for what is no date, which HTTP ignores.</summary>
    public static DateTimeOffset? TimeOf(string? text) =>
        DateTimeOffset.TryParse(
            text,
            System.Globalization.CultureInfo.InvariantCulture,
            System.Globalization.DateTimeStyles.AssumeUniversal,
            out var time
        )
            ? time
            : null;

    /// <summary>Whether the client has these bytes already.</summary>
    /// <exception cref="S3Error">It wants others.</exception>
    public bool IsKnown(FileRecord file)
    {
        var seconds = file.Times.Modified.Seconds;
        var isOther = Match is null ? seconds > UnmodifiedSince?.ToUnixTimeSeconds() : !Fits(Match, file);
        if (
            isOther
            || (Modified is { } time && time.ToUnixTimeSeconds() != seconds)
            || (Size is { } size && size != (long)file.Content.Size)
        )
            throw S3Error.Precondition();
        return NoneMatch is null ? seconds <= ModifiedSince?.ToUnixTimeSeconds() : Fits(NoneMatch, file);
    }

    /// <param name="file">Null: the key has none.</param>
    public void CheckForChange(FileRecord? file)
    {
        if (file is null && Match is not null)
            throw S3Error.NoSuchKey();
        if (file is not null && IsKnown(file))
            throw S3Error.Precondition();
    }

    private static bool Fits(string tags, FileRecord file) =>
        tags.Split(',', StringSplitOptions.TrimEntries)
            .Any(tag => tag == "*" || tag.Trim('"') == ObjectHeaders.Tag(file));
}
