namespace Eos.Kernel;

/// <summary>Describes why a request was rejected without any change, with an errno and a readable message.</summary>
public sealed record Refusal(Errno Why, string Text);

/// <summary>
/// Represents a rejected request or an unknown outcome, as reported by <see cref="Client.EosClient"/> and the
/// endpoints.
/// </summary>
public class EosException(Errno why, string text) : Exception(text)
{
    public Errno Why { get; } = why;
}
