namespace Eos.Client;

/// <summary>Describes, for the user, why a client receives no responses.</summary>
/// <param name="IsFinal">Whether retrying is pointless, so that requests fail with this text.</param>
internal sealed record LinkProblem(string Text, bool IsFinal = false);
