using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// Records how and by whom an object was stored, for its events and grants. A plain upload by the bucket's owner has
/// no origin.
/// </summary>
/// <param name="Request">The event name of the request, such as <see cref="NotificationRule.Copy"/>.</param>
internal sealed record ObjectOrigin(string Request, uint Uid)
{
    /// <summary>The value of <see cref="ObjectAttributes.Origin"/>.</summary>
    public string Text => $"{Request},{Uid}";

    /// <summary>Returns the origin of a file's present contents, or null if it has none.</summary>
    public static ObjectOrigin? Of(FileRecord file) =>
        Parse(file.Attributes.GetValueOrDefault(ObjectAttributes.Origin, ""));

    /// <summary>Parses a stored origin. Returns null if the text is empty or invalid.</summary>
    public static ObjectOrigin? Parse(string text) =>
        text.Split(',') is [var request, var number] && Digits.TryParse(number, out uint uid)
            ? new(request, uid)
            : null;
}
