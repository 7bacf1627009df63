namespace Eos.Wire;

/// <summary>
/// Declares that codecs leave out all or part of a member, because it is derived or used only within one process. Any
/// other member that is lost in a round trip fails a test.
/// </summary>
/// <param name="codec">The only codec that leaves it out, or null if all do.</param>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field)]
internal sealed class NotEncodedAttribute(string? codec = null) : Attribute
{
    public string? Codec => codec;
}
