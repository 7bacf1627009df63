namespace Eos.Client;

/// <summary>Why a client hears nothing, as it is told to whoever waits.</summary>
/// <param name="IsFinal">Trying on is of no use: requests end with this text.</param>
internal sealed record LinkProblem(string Text, bool IsFinal = false);
